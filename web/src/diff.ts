// The differences between two texts, line by line. Pure.

export interface DiffLine { kind: 'same' | 'added' | 'removed' | 'gap'; text: string }

const CONTEXT = 3 // unchanged lines beside a change
const CELLS_MAX = 4_000_000 // beyond, the changed middle is shown as removed and added whole

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/))
const marked = (kind: DiffLine['kind'], lines: string[]): DiffLine[] => lines.map((text) => ({ kind, text }))

// By the longest common subsequence.
function middle(before: string[], after: string[]): DiffLine[] {
  const width = after.length + 1
  if ((before.length + 1) * width > CELLS_MAX) return [...marked('removed', before), ...marked('added', after)]
  const common = new Uint16Array((before.length + 1) * width)
  const from = (a: number, b: number): number => common[a * width + b] ?? 0
  for (let a = before.length - 1; a >= 0; a -= 1) {
    for (let b = after.length - 1; b >= 0; b -= 1)
      common[a * width + b] = before[a] === after[b] ? from(a + 1, b + 1) + 1 : Math.max(from(a + 1, b), from(a, b + 1))
  }
  const lines: DiffLine[] = []
  let a = 0
  let b = 0
  while (a < before.length && b < after.length) {
    const kind = before[a] === after[b] ? 'same' : from(a + 1, b) >= from(a, b + 1) ? 'removed' : 'added'
    lines.push({ kind, text: (kind === 'added' ? after[b] : before[a]) ?? '' })
    if (kind !== 'added') a += 1
    if (kind !== 'removed') b += 1
  }
  return [...lines, ...marked('removed', before.slice(a)), ...marked('added', after.slice(b))]
}

// The name of a service in a compose file, or a key at the top.
const isHeading = (text: string): boolean => /^( {2})?[^\s#-][^:]*:\s*$/.test(text)

// Empty when the texts are the same. Unchanged lines far from a change become a gap, whose text is the last heading in it.
export function differences(beforeText: string, afterText: string): DiffLine[] {
  const [before, after] = [linesOf(beforeText), linesOf(afterText)]
  const shorter = Math.min(before.length, after.length)
  let head = 0
  while (head < shorter && before[head] === after[head]) head += 1
  let tail = 0
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1
  const changed = middle(before.slice(head, before.length - tail), after.slice(head, after.length - tail))
  if (changed.length === 0) return []
  const all = [...marked('same', before.slice(0, head)), ...changed, ...marked('same', before.slice(before.length - tail))]
  const shown: DiffLine[] = []
  all.forEach((line, at) => {
    if (all.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some(({ kind }) => kind !== 'same')) {
      shown.push(line)
      return
    }
    if (shown.at(-1)?.kind !== 'gap') shown.push({ kind: 'gap', text: '' })
    if (isHeading(line.text)) shown[shown.length - 1] = { kind: 'gap', text: line.text.trim() }
  })
  return shown.at(-1)?.kind === 'gap' ? shown.slice(0, -1) : shown
}
