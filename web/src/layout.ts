// Lays out who calls whom in rows, callers above what they call (after Sugiyama, Tagawa and Toda 1981). Pure; lengths are in rem.
//
// A line that skips a row gets a lane of its own in it, so that no line passes behind a service.

export interface Edge { from: string; to: string; labelled?: boolean }
export interface Point { x: number; y: number }
export interface Drawn<E> { edge: E; points: Point[]; label?: Point } // `label`: its centre
export interface Layout<E> { width: number; height: number; places: Map<string, Point>; lines: Drawn<E>[] }

export const NODE = { width: 15.6, height: 6.4 }
export const LABEL = { width: 6.2, height: 1.4 }
const GAP = { x: 1.6, y: 6.4 }
const LABEL_STOPS = [0.5, 0.2, 0.8] // of a curve between two rows: at a half, a quarter and three quarters of its height
const LANE_WIDTH = 0.4
const FAN = 0.8 // of a service's width, over which its lines are spread

// The edges that close a circle are drawn upwards.
function closingCircles<E extends Edge>(names: string[], edges: E[]): Set<E> {
  const back = new Set<E>()
  const open = new Map<string, boolean>()
  const visit = (name: string): void => {
    open.set(name, true)
    for (const edge of edges.filter(({ from }) => from === name)) {
      if (open.get(edge.to)) back.add(edge)
      else if (!open.has(edge.to)) visit(edge.to)
    }
    open.set(name, false)
  }
  for (const name of names) if (!open.has(name)) visit(name)
  return back
}

// Each is one row below its lowest caller. One without callers stands just above the highest that it calls.
function rowsOf(names: string[], down: Edge[]): Map<string, number> {
  const rows = new Map<string, number>()
  const rowOf = (name: string): number => {
    const row = rows.get(name) ?? Math.max(0, ...down.filter(({ to }) => to === name).map(({ from }) => rowOf(from) + 1))
    rows.set(name, row)
    return row
  }
  for (const name of names) {
    const called = down.filter(({ from }) => from === name).map(({ to }) => rowOf(to))
    if (rowOf(name) === 0 && called.length > 0) rows.set(name, Math.min(...called) - 1)
  }
  return rows
}

interface Slot { name?: string; above: Step[]; below: Step[]; x: number; y: number } // without a name: a lane
interface Step { upper: Slot; lower: Slot } // of a line, from one row to the next

const widthOf = (slot: Slot): number => (slot.name === undefined ? LANE_WIDTH : NODE.width)
const rowWidth = (row: Slot[]): number => row.reduce((sum, slot) => sum + widthOf(slot) + GAP.x, -GAP.x)

// Each row is centred, in the order of what stands above its slots.
function place(rows: Slot[][], width: number): void {
  const pull = ({ above }: Slot): number => (above.length === 0 ? width : above.reduce((sum, { upper }) => sum + upper.x, 0) / above.length)
  rows.forEach((row, at) => {
    let left = (width - rowWidth(row)) / 2
    for (const slot of row.sort((a, b) => pull(a) - pull(b))) {
      slot.x = left + widthOf(slot) / 2
      slot.y = at * (NODE.height + GAP.y)
      left += widthOf(slot) + GAP.x
    }
  })
}

// Where a step meets the slot: those of one side lie beside each other, in the order of their other ends.
function meeting(slot: Slot, side: Step[], step: Step): number {
  const at = [...side].sort((a, b) => a.upper.x - b.upper.x || a.lower.x - b.lower.x).indexOf(step)
  return slot.x + widthOf(slot) * FAN * ((at + 0.5) / side.length - 0.5)
}

// Points on a line's curves between the rows. Each curve is a cubic that is upright at both ends.
const stopsOf = (points: Point[]): Point[] => points.flatMap((from, at) => {
  const to = points[at + 1]
  return at % 2 === 1 || !to ? [] : LABEL_STOPS.map((t) => ({
    x: from.x + (to.x - from.x) * t * t * (3 - 2 * t), y: from.y + (to.y - from.y) * t * (1.5 - 1.5 * t + t * t) }))
})

// A label lies on its own line, where it covers no other label and the fewest other lines. One without such a place is left out.
function withLabels<E extends Edge>(lines: Drawn<E>[], width: number): Drawn<E>[] {
  const all = lines.flatMap(({ points }) => stopsOf(points))
  const near = (others: Point[], { x, y }: Point, reach: number): number =>
    others.filter((other) => Math.abs(other.y - y) < LABEL.height && Math.abs(other.x - x) < reach).length
  const taken: Point[] = []
  const labels = new Map<Drawn<E>, Point>()
  // Short lines have the fewest places.
  for (const line of lines.filter(({ edge }) => edge.labelled).sort((a, b) => a.points.length - b.points.length)) {
    const [best] = stopsOf(line.points)
      .map(({ x, y }) => ({ x: Math.min(Math.max(x, LABEL.width / 2), width - LABEL.width / 2), y }))
      .filter((stop) => near(taken, stop, LABEL.width) === 0)
      .map((stop) => ({ stop, covered: near(all, stop, LABEL.width / 2) })).sort((a, b) => a.covered - b.covered)
    if (!best) continue
    taken.push(best.stop)
    labels.set(line, best.stop)
  }
  return lines.map((line) => {
    const label = labels.get(line)
    return label ? { ...line, label } : line
  })
}

// `names`: both ends of every edge. `places` are upper left corners; `points` run from the caller to the called.
export function layOut<E extends Edge>(names: string[], edges: E[]): Layout<E> {
  const back = closingCircles(names, edges)
  const downwards = (edge: E): Edge => (back.has(edge) ? { from: edge.to, to: edge.from } : edge)
  const rowOf = rowsOf(names, edges.map(downwards))
  const rows: Slot[][] = Array.from({ length: Math.max(0, ...rowOf.values()) + 1 }, () => [])
  const add = (row: number, name?: string): Slot => {
    const slot = { ...(name === undefined ? {} : { name }), above: [], below: [], x: 0, y: 0 }
    rows[row]?.push(slot)
    return slot
  }
  const slots = new Map(names.map((name) => [name, add(rowOf.get(name) ?? 0, name)]))
  const chains = edges.map((edge) => {
    const { from, to } = downwards(edge)
    const [top = 0, bottom = 0] = [rowOf.get(from), rowOf.get(to)]
    const lanes = Array.from({ length: bottom - top - 1 }, (_, at) => add(top + 1 + at))
    const chain = [slots.get(from), ...lanes, slots.get(to)].filter((slot) => slot !== undefined)
    const steps = chain.flatMap((upper, at) => chain.slice(at + 1, at + 2).map((lower) => ({ upper, lower })))
    for (const step of steps) {
      step.upper.below.push(step)
      step.lower.above.push(step)
    }
    return { edge, steps }
  })
  const width = Math.max(...rows.map(rowWidth))
  place(rows, width)
  const lines = chains.map(({ edge, steps }) => {
    const points = steps.flatMap((step) => [
      { x: meeting(step.upper, step.upper.below, step), y: step.upper.y + NODE.height },
      { x: meeting(step.lower, step.lower.above, step), y: step.lower.y }])
    return { edge, points: back.has(edge) ? points.reverse() : points }
  })
  const places = new Map([...slots].map(([name, { x, y }]) => [name, { x: x - NODE.width / 2, y }]))
  return { width, height: rows.length * (NODE.height + GAP.y) - GAP.y, places, lines: withLabels(lines, width) }
}
