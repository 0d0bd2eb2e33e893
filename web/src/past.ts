// The cluster as it was: what is known now, with everything undone that happened since. Pure.
//
// The last thing that happened to a replica or box until then says how it was. Where nothing did, the first thing afterwards says
// how it was not yet. Loads and the wanted numbers of replicas are not kept.
import { type Box, type Happening, type Replica, type Service, type State, isAbout } from './state.ts'

export const LOOK_BACK_MS = 3_600_000

const gone = undefined
type Was = { state: string; health: string } | undefined
const running: Was = { state: 'running', health: 'healthy' }

// By the event's kind without `replica.`: how it was afterwards, and how before.
const AFTER: Record<string, Was> = {
  preparing: { state: 'preparing', health: 'unknown' }, starting: { state: 'starting', health: 'unknown' }, running,
  backoff: { state: 'backoff', health: 'unknown' }, unhealthy: { state: 'running', health: 'unhealthy' },
  draining: { state: 'draining', health: 'healthy' }, stopping: { state: 'stopping', health: 'unknown' }, done: { state: 'done', health: 'healthy' }, gone,
}
const BEFORE: Record<string, Was> = {
  preparing: gone, starting: { state: 'preparing', health: 'unknown' }, running: { state: 'starting', health: 'unknown' },
  backoff: running, unhealthy: running, draining: running, stopping: running, done: running, gone: { state: 'stopping', health: 'unknown' },
}

interface Story { last?: Happening; next?: Happening } // until the moment, and after it

function stories(events: readonly Happening[], at: number, prefix: string): Map<string, Story> {
  const found = new Map<string, Story>()
  for (const event of events) {
    if (!event.kind.startsWith(prefix)) continue
    const story = found.get(event.subject) ?? {}
    if (event.at_ms <= at) story.last = event
    else story.next ??= event
    found.set(event.subject, story)
  }
  return found
}

function replicasAt(state: State, at: number): Map<string, Replica> {
  const replicas = new Map<string, Replica>()
  const told = stories(state.events, at, 'replica.')
  for (const name of new Set([...state.replicas.keys(), ...told.keys()])) {
    const { last, next } = told.get(name) ?? {}
    const known = state.replicas.get(name)
    const was = last ? AFTER[last.kind.slice(8)] : next ? BEFORE[next.kind.slice(8)] : known
    const teller = last ?? next
    if (!was) continue
    const service = known?.service ?? name.slice(0, name.lastIndexOf('-'))
    const node = known?.node ?? state.nodes.get(teller?.node ?? '')?.name ?? ''
    const bad = last !== undefined && was.health !== 'healthy'
    replicas.set(name, { address: '', restarts: 0, ...known, replica: name, service, node, state: was.state, health: was.health, error: bad ? last.cause : '' })
  }
  return replicas
}

// Undefined: it was not there yet.
function boxAt(box: Box, { last, next }: Story): Box | undefined {
  const state = (event: Happening): string => event.kind.slice(7)
  const known = ['alive', 'agent-down', 'unreachable', 'dead', 'left']
  if (last && known.includes(state(last))) return { ...box, state: state(last) }
  if (next && known.includes(state(next))) return state(next) === 'alive' ? undefined : { ...box, state: 'alive' }
  return box
}

const isHealthy = ({ state, health }: Replica): boolean => state === 'running' && health === 'healthy'

export function stateAt(state: State, at: number): State {
  const events = state.events.filter((event) => event.at_ms <= at)
  const replicas = replicasAt(state, at)
  const services = new Map<string, Service>()
  for (const [name, service] of state.services) {
    const own = [...replicas.values()].filter((replica) => replica.service === name)
    const deployedLater = state.events.some((event) => event.kind === 'intent.deploy' && event.subject === service.stack && event.at_ms > at)
    if (own.length === 0 && deployedLater && !events.some((event) => isAbout(event, name))) continue
    const healthy = own.filter(isHealthy).length
    services.set(name, { ...service, running: healthy, healthy, failed: false, stopped: false })
  }
  // Those that were removed since. What was wanted of them is not known: all that was there stands for it.
  for (const { service: name } of replicas.values()) {
    if (state.services.has(name) || services.has(name)) continue
    const own = [...replicas.values()].filter((replica) => replica.service === name)
    const healthy = own.filter(isHealthy).length
    services.set(name, { service: name, stack: '', desired: own.length, running: healthy, healthy, done: own.every((replica) => replica.state === 'done') })
  }
  const members = stories(state.events, at, 'member.')
  const nodes = new Map([...state.nodes].flatMap(([id, box]) => {
    const was = boxAt(box, members.get(box.name) ?? {})
    return was ? [[id, was] as const] : []
  }))
  return { ...state, events, replicas, services, nodes, top: { nodes: [], services: [] } }
}
