// Demand and what became of it over time, with every decision as a mark on the line.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import uPlot from 'uplot'
import { type Happening } from './state.ts'
import { useAnswer, useStore, useTick } from './store.ts'
import { clock, day, exactClock, short } from './words.ts'

export interface Period { from: number; to: number }
interface History { now_ms?: number; step_s?: number; gaps?: string[]; series: { name: string; points: [number, number, number][] }[] }
interface Curve { series: string; label: string; color: string; fill?: boolean; whole?: boolean; dashed?: boolean; unit?: number; peak?: boolean }

const STEP_S = 5
const RANGES = [[5, '5 minutes'], [15, '15 minutes'], [60, '1 hour'], [360, '6 hours'], [1440, '24 hours'], [10_080, '7 days'], [43_200, '30 days']] as const
const DECISION = /^(plan|scale|rollout|intent|service)\./
const HEIGHT = 17 // rem, as all lengths of the page
const STEPS = { time: [5, 10, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400, 172_800, 432_000, 864_000, 1_296_000], value: [0.01, 0.02, 0.05, 0.1, 0.2, 0.5], whole: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 1e4, 2e4, 5e4, 1e5, 2e5, 5e5, 1e6] }
const REFRESH = 5000

const TRAFFIC: Curve[] = [
  { series: 'arrivals_s', label: 'received', color: '--line-1', fill: true },
  { series: 'completions_s', label: 'answered', color: '--line-2' },
  { series: 'refused_s', label: 'refused', color: '--line-3' },
  { series: 'errors_s', label: 'failed', color: '--mark' },
  { series: 'capacity_s', label: 'capacity', color: '--faint', dashed: true },
]
const TIMES: Curve[] = [
  { series: 'p99_ms', label: 'p99', color: '--line-3' },
  { series: 'p50_ms', label: 'p50', color: '--line-1' },
]
const REPLICAS: Curve[] = [{ series: 'replicas', label: 'running', color: '--line-2', fill: true, whole: true }]
const CPU: Curve[] = [{ series: 'cpu_cores', label: 'cores', color: '--line-1', fill: true }]
const MEMORY: Curve[] = [{ series: 'memory_bytes', label: 'MiB', color: '--mark', fill: true, unit: 2 ** 20, peak: true }]
const OF_BOX: [string, Curve[]][] = [
  ['CPU, cores', CPU],
  ['Available memory, MiB', [{ series: 'memory_available_bytes', label: 'MiB', color: '--mark', fill: true, unit: 2 ** 20 }]],
  ['Free disk space, GiB', [{ series: 'disk_free_bytes', label: 'GiB', color: '--line-2', fill: true, unit: 2 ** 30 }]],
]
const BOX_SERIES = OF_BOX.flatMap(([, curves]) => curves.map(({ series }) => `node.${series}`)).join(',')
const POINTS_MAX = 180
const COARSEST_MS = 900_000
const KEPT_S = 30 * 86_400

// One column of times for all curves, with gaps where a curve has no value.
export function table(history: History, prefix: string, curves: Curve[], from: number, to: number, step: number): uPlot.AlignedData {
  const count = Math.max(1, Math.round((to - from) / step))
  const times = Array.from({ length: count + 1 }, (_, at) => (from + at * step) / 1000)
  const columns = curves.map(({ series, unit = 1, peak }) => {
    const column: (number | null)[] = times.map(() => null)
    const found = history.series.find(({ name }) => name === `${prefix}.${series}`)
    for (const [at, mean, max] of found?.points ?? []) {
      const row = Math.round((at - from) / step)
      if (row >= 0 && row < column.length) column[row] = (peak ? max : mean) / unit
    }
    return column
  })
  return [times, ...columns] as uPlot.AlignedData
}

// Old values may lie further apart than the step that was asked for.
function stepOf({ series, step_s: step = STEP_S }: History): number {
  const apart = series.flatMap(({ points }) => points.slice(1, 3).map(([at], before) => at - (points[before]?.[0] ?? 0)))
  return apart.length === 0 ? step * 1000 : Math.max(step * 1000, Math.min(COARSEST_MS, ...apart))
}

interface ChartsProps {
  name: string // of a service, or with `ofBox` of a box
  ofBox?: boolean
  events: readonly Happening[]
  counted?: string // the title of the chart of traffic
  period?: Period // Without it, the person chooses how far the charts reach back.
}

export function Charts({ name, ofBox = false, events, counted = 'Requests per second', period }: ChartsProps) {
  const store = useStore()
  const [range, setMinutes] = useState<number>(5)
  const [chosen, setChosen] = useState<Happening>()
  const tick = useTick(range > 60 ? 12 * REFRESH : REFRESH)
  const until = period?.to ?? store.moment
  const since = period ? Math.min(KEPT_S, Math.ceil((period.to - period.from) / 1000)) : range * 60
  const minutes = since / 60
  const asked = STEP_S * Math.ceil(since / POINTS_MAX / STEP_S)
  const path = ofBox ? `/v1/history?box=${encodeURIComponent(name)}&series=${BOX_SERIES}&` : `/v1/services/${encodeURIComponent(name)}/history?`
  const { answer: fresh, failure } = useAnswer<History>(`${path}since=${since}&step=${asked}${until === undefined ? '' : `&until_ms=${Math.round(until)}`}`, until ?? tick)
  const last = useRef<History>({ series: [] })
  if (fresh) last.current = fresh
  const history = last.current
  const step = stepOf(history)
  const to = until ?? history.now_ms ?? store.now()
  const marks = events.filter((event) => event.at_ms >= to - minutes * 60_000 && DECISION.test(event.kind))
  const heading = period ? `${name} at that time` : 'Over time'
  const has = (series: string): boolean => history.series.some((each) => each.name.endsWith(`.${series}`) && each.points.length > 0)
  const draw = (title: string, all: Curve[]) => {
    const curves = all.filter((curve, at) => at === 0 || has(curve.series))
    return <Chart key={`${title} ${curves.length}`} title={title} curves={curves} marks={marks} onMark={setChosen} name={ofBox ? 'node' : `service.${name}`} history={history} minutes={minutes} to={to} step={step} />
  }
  return (
    <section aria-label={heading}>
      <div class="row">
        <h2>{heading}</h2>
        {!period && <label>Last <select value={range} onChange={(event) => { setMinutes(Number(event.currentTarget.value)) }}>
          {RANGES.map(([value, label]) => <option key={value} value={value}>{label}</option>)}
        </select></label>}
      </div>
      <p role="status" class={chosen ? '' : 'faint'}>
        {chosen ? `${exactClock(chosen.at_ms, store.now())} ${chosen.subject}: ${chosen.cause}` : marks.length > 0 && 'Each marker is an event, such as a deploy or a scaling decision. Click a marker to see its cause.'}
      </p>
      {[failure ?? [], history.gaps ?? []].flat().map((text) => <p key={text} class="faint">{text}</p>)}
      {ofBox ? <div class="charts">{OF_BOX.map(([title, curves]) => draw(title, curves))}</div> : <div class="charts">
        {has('arrivals_s') && draw(counted, TRAFFIC)}
        {has('p99_ms') && draw('Response time, ms', TIMES)}
        {draw('Replicas', REPLICAS)}
        {draw('CPU, cores', CPU)}
        {draw('Memory of all replicas, MiB', MEMORY)}
      </div>}
    </section>
  )
}

interface ChartProps {
  title: string
  name: string // with which the names of its series begin
  history: History
  minutes: number
  to: number
  step: number
  curves: Curve[]
  marks: Happening[]
  onMark: (event: Happening) => void
}

function Chart({ title, name, history, minutes, to, step, curves, marks, onMark }: ChartProps) {
  const data = useMemo(() => table(history, name, curves, to - minutes * 60_000, to, step), [history, minutes, to])
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(undefined)
  const now = useRef({ marks, onMark, data })
  now.current = { marks, onMark, data }
  useEffect(() => {
    const parent = place.current
    if (!parent) return
    const color = (name: string): string => getComputedStyle(parent).getPropertyValue(name)
    const remNow = (): number => parseFloat(getComputedStyle(document.documentElement).fontSize)
    let rem = 0
    const make = (): void => {
      plot.current?.destroy()
      rem = remNow()
      const axis = { stroke: color('--faint'), grid: { stroke: color('--rule'), width: 1 }, ticks: { show: false }, font: `${1.2 * rem}px system-ui` }
      const steps = curves.some(({ whole }) => whole) ? STEPS.whole : [...STEPS.value, ...STEPS.whole]
      plot.current = new uPlot({
        width: parent.clientWidth, height: HEIGHT * rem, cursor: { y: false, drag: { x: false, y: false } }, legend: { live: true },
        scales: { y: { range: (_, __, max) => [0, Math.max(max * 1.1, 0.1)] } },
        axes: [
          { ...axis, size: 2.6 * rem, space: 7 * rem, incrs: STEPS.time, values: (_, times, __, ___, step) => times.map((at) => (step >= 86_400 ? day(new Date(at * 1000)).slice(5) : (step < 60 ? exactClock : clock)(at * 1000, at * 1000))) },
          { ...axis, size: 4.4 * rem, space: 3 * rem, incrs: steps, values: (_, values) => values.map(short) },
        ],
        series: [{ label: 'at', value: (drawn, at: number | null) => { const told = at ?? drawn.data[0].at(-1) ?? 0; return exactClock(told * 1000, Date.now()) } }, ...curves.map((curve, at) => ({
          label: curve.label, stroke: color(curve.color), width: 1.5, points: { show: false },
          value: (drawn: uPlot, value: number | null, _: number, row: number | null) => {
            const told = row === null ? Array.from(drawn.data[at + 1] ?? []).findLast((each) => each != null) : value
            return told == null ? '-' : short(told)
          },
          ...(curve.dashed ? { dash: [6, 4] } : {}),
          ...(curve.fill ? { fill: `${color(curve.color)}22` } : {}),
        }))],
        hooks: { draw: [(drawn) => { drawMarks(drawn, now.current.marks, color('--mark')) }] },
      }, now.current.data, parent)
      plot.current.over.addEventListener('click', (event) => {
        const near = nearest(plot.current, now.current.marks, event.offsetX)
        if (near) now.current.onMark(near)
      })
    }
    make()
    const resized = new ResizeObserver(() => {
      if (rem === remNow()) plot.current?.setSize({ width: parent.clientWidth, height: HEIGHT * rem })
      else make()
    })
    resized.observe(parent)
    const dark = matchMedia('(prefers-color-scheme: dark)')
    dark.addEventListener('change', make)
    return () => {
      resized.disconnect()
      dark.removeEventListener('change', make)
      plot.current?.destroy()
    }
  }, [])
  useEffect(() => { plot.current?.setData(data) }, [data, marks.length])
  return <figure><figcaption>{title}</figcaption><div ref={place} /></figure>
}

function drawMarks(plot: uPlot, marks: Happening[], color: string): void {
  const { ctx, bbox } = plot
  ctx.save()
  ctx.strokeStyle = ctx.fillStyle = color
  ctx.lineWidth = devicePixelRatio
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio])
  for (const mark of marks) {
    const x = Math.round(plot.valToPos(mark.at_ms / 1000, 'x', true))
    ctx.beginPath()
    ctx.moveTo(x, bbox.top)
    ctx.lineTo(x, bbox.top + bbox.height)
    ctx.stroke()
    ctx.beginPath()
    ctx.arc(x, bbox.top + 4 * devicePixelRatio, 4 * devicePixelRatio, 0, 7)
    ctx.fill()
  }
  ctx.restore()
}

function nearest(plot: uPlot | undefined, marks: Happening[], x: number): Happening | undefined {
  if (!plot) return undefined
  const far = (mark: Happening): number => Math.abs(plot.valToPos(mark.at_ms / 1000, 'x') - x)
  const best = marks.reduce<Happening | undefined>((found, mark) => (found && far(found) <= far(mark) ? found : mark), undefined)
  return best && far(best) < 16 ? best : undefined
}
