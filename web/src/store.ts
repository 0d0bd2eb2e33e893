// What all parts of the page share: the state, the way to the cluster, and what was measured.
import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { ApiError, Connection, type Link } from './connection.ts'
import type { Draft } from './edit.tsx'
import { type Session } from './session.ts'
import { stateAt } from './past.ts'
import { type News, type State, apply, nothing } from './state.ts'
import { messageOf } from './words.ts'

// What a token may do; each may do what those before it may.
const ROLES = ['read', 'deploy', 'admin'] as const
export type Role = (typeof ROLES)[number]

const CHECK_PAUSE = 3000
const SPARES_PAUSE = 60_000

export class Store {
  moment: number | undefined // that the person looks back to; undefined: now
  private live: State = nothing
  private shown: State = nothing // as it was then
  link: Link = { kind: 'connecting' }
  silentSince: number | undefined // no box has answered since then
  spares: string[] | undefined // boxes that this page could go on with; undefined: not asked yet
  readonly connection: Connection
  readonly drafts = new Map<string, Draft>() // by stack: an edit outlives a look at another page
  private role: Role = 'read' // of the person's token, until a box says it
  private clockAhead = 0 // of the boxes, compared with this browser, in ms
  private readonly readers = new Set<() => void>()
  private ended = false

  constructor(session: Session, onEnd: (why: string) => void) {
    this.connection = new Connection(
      session,
      (news) => { this.take(news) },
      (link) => {
        this.link = link
        this.silentSince = link.kind === 'lost' ? this.silentSince ?? this.now() : undefined
        if (link.kind === 'refused') onEnd(link.why)
        if (link.kind === 'live') {
          void this.readClock()
          this.readRole().catch(() => undefined) // check() asks again
        }
        this.tell()
      },
    )
  }

  start(): void {
    void this.connection.run()
    void this.check()
    void this.lookForSpares()
    window.addEventListener('focus', this.onFocus)
  }

  close(): void {
    this.ended = true
    this.connection.close()
    window.removeEventListener('focus', this.onFocus)
  }

  // What all pages show.
  get state(): State {
    return this.moment === undefined ? this.live : this.shown
  }

  lookBack(moment: number | undefined): void {
    this.moment = moment
    if (moment !== undefined) this.shown = stateAt(this.live, moment)
    this.tell()
  }

  // By the clock of the boxes.
  now(): number {
    return Date.now() + this.clockAhead
  }

  subscribe(reader: () => void): () => void {
    this.readers.add(reader)
    return () => this.readers.delete(reader)
  }

  private tell(): void {
    for (const reader of this.readers) reader()
  }

  private take(news: News): void {
    this.live = apply(this.live, news, this.now())
    if (news.nodes) this.connection.learn(this.live.nodes.values())
    if (news.all) void this.findSpares()
    this.tell()
  }

  may(role: Role): boolean {
    return ROLES.indexOf(this.role) >= ROLES.indexOf(role)
  }

  // A box of an earlier release tells none: there each token may do everything.
  private async readRole(): Promise<void> {
    const { role = 'admin' } = await this.connection.ask<{ role?: Role }>('/v1/version')
    if (role === this.role) return
    this.role = role
    this.tell()
  }

  private async readClock(): Promise<void> {
    const asked = Date.now()
    const { now_ms } = await this.connection.ask<{ now_ms: number }>('/v1/history').catch(() => ({ now_ms: asked }))
    const ahead = now_ms - (asked + Date.now()) / 2
    const before = this.clockAhead
    this.clockAhead = Math.abs(ahead) < 2000 ? 0 : ahead
    this.live = { ...this.live, steadySince: this.live.steadySince + this.clockAhead - before }
    this.tell()
  }

  // The stream does not show that the box is silent, or that the token was revoked.
  private async check(): Promise<void> {
    while (!this.ended) {
      await new Promise((done) => setTimeout(done, CHECK_PAUSE))
      if (this.link.kind !== 'live' || document.visibilityState === 'hidden') continue
      await this.readRole().catch((failure: unknown) => {
        if (!(failure instanceof ApiError) || failure.status === 401) this.connection.doubt()
      })
    }
  }

  private readonly onFocus = (): void => { void this.findSpares() }

  private async findSpares(): Promise<void> {
    if (this.link.kind !== 'live') return
    this.spares = await this.connection.spares()
    this.tell()
  }

  private async lookForSpares(): Promise<void> {
    while (!this.ended) {
      await new Promise((done) => setTimeout(done, SPARES_PAUSE))
      if (document.visibilityState === 'visible') await this.findSpares()
    }
  }
}

export const StoreContext = createContext<Store | null>(null)

// The store, and a new drawing whenever it changes.
export function useStore(): Store {
  const store = useContext(StoreContext)
  if (!store) throw new Error('no store')
  const [, draw] = useState(0)
  useEffect(() => store.subscribe(() => { draw((count) => count + 1) }), [store])
  return store
}

// Counts up every `pause` milliseconds while somebody sees the page.
export function useTick(pause: number): number {
  const [tick, setTick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => { if (document.visibilityState === 'visible') setTick((at) => at + 1) }, pause)
    return () => { clearInterval(timer) }
  }, [pause])
  return tick
}

// The answer to a GET, asked again whenever `when` changes.
export function useAnswer<T>(path: string, when: unknown, wait?: number): { answer?: T; failure?: string } {
  const { connection } = useStore()
  const [result, set] = useState<{ path: string; answer?: T; failure?: string }>({ path })
  useEffect(() => {
    let wanted = true
    connection.ask<T>(path, 'GET', undefined, wait).then(
      (answer) => { if (wanted) set({ path, answer }) },
      (failure: unknown) => {
        if (!wanted) return
        const next = { path, failure: messageOf(failure) }
        // What is known stays while the box does not answer: the page says that by itself.
        set((before) => (failure instanceof ApiError || before.path !== path || !before.answer ? next : before))
      },
    )
    return () => { wanted = false }
  }, [connection, path, when])
  return result.path === path ? result : {}
}
