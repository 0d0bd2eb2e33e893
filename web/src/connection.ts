// The page's way to the cluster. It watches one box, and goes on with another one when that box stops answering.
//
// A browser lets a page ask only boxes whose certificate the person has accepted. Which ones these are is found out while
// all is well, so that the page can say so in time.
import { messages } from './lines.ts'
import { type Session } from './session.ts'
import { type Box, type News, isHere } from './state.ts'

export type Link =
  | { kind: 'connecting' }
  | { kind: 'live' }
  | { kind: 'lost' } // no box answers
  | { kind: 'refused'; why: string } // the token is not good, or not any more

export class ApiError extends Error {
  readonly status: number
  readonly confirmable: boolean // The request would lose data, and confirm=1 lets it.

  constructor(message: string, status: number, confirmable = false) {
    super(message)
    this.status = status
    this.confirmable = confirmable
  }
}

const CONNECT_WAIT = 3000
const SILENCE_MAX = 40_000 // a box says something every 15 s
const RETRY_PAUSE = 700
const HIDDEN_MAX = 60_000 // then a tab that nobody sees costs nothing
const ASKED_AT_ONCE = 12

const pause = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms))

async function answers(origin: string): Promise<string> {
  const response = await fetch(`${origin}/livez`, { signal: AbortSignal.timeout(CONNECT_WAIT), cache: 'no-store' })
  if (!response.ok) throw new Error(origin)
  return origin
}

export class Connection {
  origin = location.origin
  private others: string[] = []
  private stop = new AbortController()
  private closed = false
  readonly session: Session
  private readonly onNews: (news: News) => void
  private readonly onLink: (link: Link) => void

  constructor(session: Session, onNews: (news: News) => void, onLink: (link: Link) => void) {
    this.session = session
    this.onNews = onNews
    this.onLink = onLink
  }

  learn(boxes: Iterable<Box>): void {
    const there = [...boxes].filter((box) => isHere(box) && box.address !== '')
    this.others = there.map((box) => `https://${box.address}`)
  }

  async run(): Promise<void> {
    while (!this.closed) {
      await this.seen()
      const began = Date.now()
      const refused = await this.watch()
      if (refused !== undefined) {
        this.onLink({ kind: 'refused', why: refused })
        return
      }
      if (Date.now() - began < RETRY_PAUSE) await pause(RETRY_PAUSE)
      if (document.visibilityState === 'visible') await this.findBox()
    }
  }

  close(): void {
    this.closed = true
    this.stop.abort()
  }

  // The box may be dead: look for one that answers.
  doubt(): void {
    this.stop.abort()
  }

  request(path: string, options: RequestInit = {}): Promise<Response> {
    return fetch(this.origin + path, {
      ...options,
      headers: { Authorization: `Bearer ${this.session.token}` },
      cache: 'no-store',
    })
  }

  // `body`: a text as it is, anything else as JSON.
  async ask<T>(path: string, method = 'GET', body?: unknown, wait = method === 'GET' ? 5000 : 20_000): Promise<T> {
    const signal = AbortSignal.timeout(wait)
    const sent = typeof body === 'string' ? body : JSON.stringify(body)
    const response = await this.request(path, { method, signal, ...(body === undefined ? {} : { body: sent }) })
      .catch(() => { throw new Error(`${new URL(this.origin).hostname} does not answer.`) })
    const answer = (await response.json()) as T & { error?: { message: string; confirm?: boolean } }
    if (!response.ok) throw new ApiError(answer.error?.message ?? `status ${response.status}`, response.status, answer.error?.confirm)
    return answer
  }

  // Which other boxes this browser lets the page ask.
  async spares(): Promise<string[]> {
    const asked = this.others.filter((origin) => origin !== this.origin).slice(0, ASKED_AT_ONCE)
    const found = await Promise.allSettled(asked.map(answers))
    return found.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  }

  // Until the stream ends. Says why when the token is refused.
  private async watch(): Promise<string | undefined> {
    const stop = (this.stop = new AbortController())
    let silence = setTimeout(() => { stop.abort() }, CONNECT_WAIT)
    const hidden = (): void => {
      if (document.visibilityState === 'hidden') setTimeout(() => { if (document.visibilityState === 'hidden') stop.abort() }, HIDDEN_MAX)
    }
    document.addEventListener('visibilitychange', hidden)
    try {
      const response = await this.request('/v1/watch', { signal: stop.signal })
      if (response.status === 401) return ((await response.json()) as { error: { message: string } }).error.message
      if (!response.ok || !response.body) return undefined
      this.onLink({ kind: 'live' })
      // The first message tells everything, which takes a busy box with a thousand others some seconds.
      clearTimeout(silence)
      silence = setTimeout(() => { stop.abort() }, SILENCE_MAX)
      for await (const message of messages(response.body)) {
        clearTimeout(silence)
        silence = setTimeout(() => { stop.abort() }, SILENCE_MAX)
        if (message !== '') this.onNews(JSON.parse(message) as News)
      }
    } catch {
      // The box is gone, or it was doubted.
    } finally {
      clearTimeout(silence)
      document.removeEventListener('visibilitychange', hidden)
    }
    return undefined
  }

  private async findBox(): Promise<void> {
    this.onLink({ kind: 'connecting' })
    while (!this.closed) {
      const origins = [...new Set([this.origin, location.origin, ...this.others])]
      // Beyond the first ones they take turns.
      const some = origins.length <= ASKED_AT_ONCE ? origins : origins.sort(() => Math.random() - 0.5).slice(0, ASKED_AT_ONCE)
      try {
        this.origin = await Promise.any(some.map(answers))
        return
      } catch {
        this.onLink({ kind: 'lost' })
        await pause(RETRY_PAUSE)
      }
    }
  }

  private async seen(): Promise<void> {
    while (document.visibilityState === 'hidden' && !this.closed)
      await new Promise((done) => { document.addEventListener('visibilitychange', done, { once: true }) })
  }
}
