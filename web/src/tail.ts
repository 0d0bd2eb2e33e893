// The newest lines that the replicas of a service printed, in order of time. Pure.
//
// After a break the boxes are asked again for the last seconds: a line of another replica may come late, or be of the same
// millisecond as the newest one. Lines that were taken before the break are then not taken twice.

export interface Told { at_ms: number; replica: string; line: string }
export interface Line extends Told { key: number }

const LATE_MS = 30_000

const textOf = ({ at_ms, replica, line }: Told): string => `${at_ms} ${replica} ${line}`

export class Tail {
  private kept: Line[] = []
  private readonly known = new Map<string, number>() // what may come again, and how often
  private count = 0
  private readonly most: number

  constructor(most: number) {
    this.most = most
  }

  // Since when to ask after a break; undefined: for the newest lines, whenever that was.
  resume(): number | undefined {
    this.known.clear()
    const newest = this.lines().at(-1)
    if (!newest) return undefined
    const since = newest.at_ms - LATE_MS
    for (const line of this.kept) if (line.at_ms >= since) this.known.set(textOf(line), (this.known.get(textOf(line)) ?? 0) + 1)
    return since
  }

  // A line without a time is about the stream, and belongs where it comes.
  take(told: Told): void {
    const again = this.known.get(textOf(told)) ?? 0
    if (again > 0) {
      this.known.set(textOf(told), again - 1)
      return
    }
    this.kept.push({ ...told, at_ms: told.at_ms || (this.kept.at(-1)?.at_ms ?? 0), key: (this.count += 1) })
    if (this.kept.length > 2 * this.most) this.lines()
  }

  lines(): Line[] {
    this.kept = this.kept.sort((a, b) => a.at_ms - b.at_ms || a.key - b.key).slice(-this.most)
    return this.kept.slice()
  }
}

const PIECE_BYTES =
    16_384  // a piece of this size or more continues. Boxes before 0.5 do not mark it as `partial`
const encoder = new TextEncoder()

const isFullPiece = (line: string): boolean => line.length * 3 >= PIECE_BYTES && encoder.encode(line).length >= PIECE_BYTES

// Finds the middle pieces of very long lines, which would push all other lines away. The first piece and the rest stay.
export class LongLines {
  private readonly within = new Set<string>() // replicas whose last piece was full

  // Whether the replica's next piece continues a line.
  continues(replica: string): boolean{return this.within.has(replica)}

  isMiddle({replica, line}: Told): boolean {
    const followsFull = this.within.delete(replica)
    if (!isFullPiece(line)) return false
    this.within.add(replica)
    return followsFull
  }
}
