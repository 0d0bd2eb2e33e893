// Who the person is: an API token, kept while the browser's tab is open.

export interface Session {
  token: string
  id?: string // of a token that this page made for itself; it is revoked at the end
}

const KEY = 'homeostat.session'
const LIFE_S = 12 * 3600

export function kept(): Session | undefined {
  const text = sessionStorage.getItem(KEY)
  return text === null ? undefined : (JSON.parse(text) as Session)
}

export function keep(session: Session | undefined): void {
  if (session) sessionStorage.setItem(KEY, JSON.stringify(session))
  else sessionStorage.removeItem(KEY)
}

const bearer = (token: string): HeadersInit => ({ Authorization: `Bearer ${token}` })

// The link of `homeostat dashboard` ends with #login=TOKEN,ID. Its token makes one for this page and is revoked, so that the
// link is worthless in the browser's history.
async function exchange(token: string, id: string): Promise<Session> {
  const made = await fetch('/v1/tokens', {
    method: 'POST',
    headers: bearer(token),
    body: JSON.stringify({ use: 'api', ttl_s: LIFE_S, inherit_name: true }),
  })
  if (made.status === 401) throw new Error('This link was used before, or it is older than 5 minutes. Get a new one: homeostat dashboard')
  if (!made.ok) throw new Error(`The box answered with status ${made.status}. Open the link again.`)
  const session = (await made.json()) as Session
  await fetch(`/v1/tokens/${encodeURIComponent(id)}`, { method: 'DELETE', headers: bearer(session.token) }).catch(() => undefined)
  return { token: session.token, ...(session.id ? { id: session.id } : {}) }
}

// Takes what a link brought out of the address.
export async function fromLink(): Promise<Session | undefined> {
  const found = /^#login=([^,]+),(.+)$/.exec(location.hash)
  if (!found) return undefined
  history.replaceState(null, '', `${location.pathname}#/`)
  const [, token = '', id = ''] = found
  return exchange(token, id)
}
