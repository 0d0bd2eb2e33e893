// The services of a stack as a picture of who calls whom, with their health and rates.
import { useMemo } from 'preact/hooks'
import { Count } from './cluster.tsx'
import { type Edge, NODE, type Point, layOut } from './layout.ts'
import { serviceLink } from './links.ts'
import { Unanswered } from './parts.tsx'
import { toneOf } from './state.ts'
import { useAnswer, useStore } from './store.ts'
import { short } from './words.ts'

interface Call extends Edge { kind: 'route' | 'port' | 'depends_on' | 'variable'; detail: string }
interface Line extends Edge { calls: Call[] }

const CLIENTS = '' // as the API names callers outside the cluster
const DRAWN_MAX = 150 // lines
const REASONS = { route: 'route', port: 'port', depends_on: 'depends_on', variable: 'address in' }

function linesOf(calls: Call[]): Line[] {
  const lines = new Map<string, Line>()
  for (const call of calls) {
    const key = `${call.from} ${call.to}`
    lines.set(key, { from: call.from, to: call.to, calls: [...(lines.get(key)?.calls ?? []), call] })
  }
  return [...lines.values()]
}

const inWords = ({ from, to, calls }: Line): string =>
  `${from === CLIENTS ? 'Clients' : from} → ${to}: ${calls.map(({ kind, detail }) => `${REASONS[kind]} ${detail}`.trim()).join(', ')}`

// Upright at each point.
const curve = (points: Point[]): string => points.map(({ x, y }, at) => {
  const last = points[at - 1]
  return last ? `C${last.x} ${(last.y + y) / 2} ${x} ${(last.y + y) / 2} ${x} ${y}` : `M${x} ${y}`
}).join('')

function arrowhead(points: Point[]): string {
  const [last, end] = points.slice(-2)
  return last && end ? `M${end.x} ${end.y}l-.4 ${last.y < end.y ? -0.7 : 0.7}h.8z` : ''
}

// `revision`: the picture is asked for again when it changes.
export function Calls({ stack, revision }: { stack: string; revision: number }) {
  const { answer, failure } = useAnswer<Call[]>(`/v1/stacks/${encodeURIComponent(stack)}/calls`, revision)
  const lines = useMemo(() => linesOf(answer ?? []), [answer])
  if (!answer) return <Unanswered failure={failure} />
  if (lines.length === 0) return <p class="faint">The file has no routes, ports, depends_on or variables that name another service.</p>
  return (
    <>
      {lines.length <= DRAWN_MAX ? <Picture lines={lines} /> : <p>{lines.length} lines are too many to draw.</p>}
      <p class="faint">
        The lines come from the compose file; traffic between services is not measured. A solid line is a route, a published port, or an address in a
        variable. A dashed line is only a depends_on. A red line leads to a service without a healthy replica. Rates count requests through the doors.
      </p>
      <details><summary>The lines in words</summary><ul class="plain">{lines.map((line) => <li key={`${line.from} ${line.to}`}>{inWords(line)}</li>)}</ul></details>
    </>
  )
}

function Picture({ lines }: { lines: Line[] }) {
  const { state } = useStore()
  const layout = useMemo(() => layOut([...new Set(lines.flatMap(({ from, to }) => [from, to]))].sort(), lines), [lines])
  const isDown = (name: string): boolean => {
    const service = state.services.get(name)
    return service?.healthy === 0 && !service.done
  }
  const places = [...layout.places].sort(([, a], [, b]) => a.y - b.y || a.x - b.x) // the order of the Tab key
  return (
    <div class="picture" role="group" aria-label="Who calls whom">
      <div style={{ width: `${layout.width}rem`, height: `${layout.height}rem` }}>
        <svg viewBox={`0 0 ${layout.width} ${layout.height}`} aria-hidden="true">
          {layout.lines.map(({ edge, points }) => (
            <g key={`${edge.from} ${edge.to}`} class={isDown(edge.to) ? 'bad' : 'faint'}>
              <title>{inWords(edge)}</title>
              <path d={curve(points)} class={edge.calls.every(({ kind }) => kind === 'depends_on') ? 'line dashed' : 'line'} />
              <path d={arrowhead(points)} />
            </g>
          ))}
        </svg>
        {places.map(([name, at]) => <Node key={name} name={name} at={at} />)}
      </div>
    </div>
  )
}

function Node({ name, at }: { name: string; at: Point }) {
  const { state } = useStore()
  const style = { left: `${at.x}rem`, top: `${at.y}rem`, width: `${NODE.width}rem`, height: `${NODE.height}rem` }
  const service = state.services.get(name)
  if (!service) return <div class="node outside" style={style}><span>{name === CLIENTS ? 'Clients' : name}</span></div>
  const load = state.top.services.find((each) => each.service === name)
  const lost = (load?.refused_s ?? 0) + (load?.errors_s ?? 0)
  return (
    <a class={`node is-${toneOf(service)}`} style={style} href={serviceLink(name)} title={name}>
      <span class="name">{name}</span>
      <span><Count service={service} /></span>
      {load?.arrivals_s ? <span class={lost > 0 ? 'bad' : 'faint'}>{short(load.arrivals_s)}/s{lost > 0 && `, ${short(lost)} fail`}</span> : null}
    </a>
  )
}
