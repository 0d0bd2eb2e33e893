import assert from 'node:assert/strict'
import { test } from 'node:test'
import { differences } from './diff.ts'
import { LABEL, NODE, layOut } from './layout.ts'

const SIGNS = { same: ' ', added: '+', removed: '-', gap: '@' }
const told = (before: string, after: string): string[] => differences(before, after).map(({ kind, text }) => SIGNS[kind] + text)

// The same numbers in every run.
function numbers(): (below: number) => number {
  let seed = 1
  return (below) => (seed = (seed * 48271) % 2147483647) % below
}

void test('a change stands with three lines around it, below the name of its service', () => {
  const file = (image: string): string => `services:\n  web:\n    a: 1\n    b: 2\n    c: 3\n    d: 4\n    image: ${image}\n    e: 5\n    f: 6\n    g: 7\n    h: 8\n`
  assert.deepEqual(told(file('one'), file('two')), ['@web:', '     b: 2', '     c: 3', '     d: 4', '-    image: one', '+    image: two', '     e: 5', '     f: 6', '     g: 7'])
  assert.deepEqual(told(file('one'), file('one').replaceAll('\n', '\r\n')), [])
})

void test('the differences give both texts back', () => {
  const next = numbers()
  const text = (): string[] => Array.from({ length: next(4) }, () => String(next(3)))
  for (let round = 0; round < 300; round += 1) {
    const [before, after] = [text(), text()]
    const lines = differences(before.join('\n'), after.join('\n'))
    const without = (left: string): string[] => lines.filter(({ kind }) => kind !== left).map((line) => line.text)
    if (lines.length === 0) assert.deepEqual(before, after)
    else assert.deepEqual([without('added'), without('removed')], [before, after])
  }
})

void test('two long texts with nothing in common are compared without a table', () => {
  const text = (word: string): string => Array.from({ length: 20_000 }, (_, at) => `${word} ${at}`).join('\n')
  assert.equal(differences(text('a'), text('b')).length, 40_000)
})

void test('callers stand above what they call', () => {
  const { places } = layOut(['', 'db', 'web', 'worker'], [{ from: '', to: 'web' }, { from: 'web', to: 'db' }, { from: 'worker', to: 'db' }])
  const top = (name: string): number => places.get(name)?.y ?? NaN
  assert.ok(top('') < top('web') && top('web') < top('db'))
  assert.equal(top('worker'), top('web'))
})

void test('whoever calls whom, also in circles, no services overlap and no line passes behind one', () => {
  const next = numbers()
  for (let round = 0; round < 200; round += 1) {
    const edges = Array.from({ length: 1 + next(14) }, () => ({ from: String(next(7)), to: String(next(7)) })).filter(({ from, to }) => from !== to)
    if (edges.length === 0) continue
    const { places, lines, width } = layOut([...new Set(edges.flatMap(({ from, to }) => [from, to]))], edges)
    const under = ({ x, y }: { x: number; y: number }): string[] =>
      [...places].filter(([, at]) => x >= at.x && x <= at.x + NODE.width && y >= at.y - 0.01 && y <= at.y + NODE.height + 0.01).map(([name]) => name)
    for (const [name, at] of places) {
      assert.deepEqual(under(at), [name])
      assert.ok(at.x > -0.01 && at.x + NODE.width < width + 0.01)
    }
    for (const { edge, points } of lines) assert.deepEqual(points.flatMap(under), [edge.from, edge.to], JSON.stringify(edges))
  }
})

void test('lines in both directions lie apart, and each rate has a place of its own', () => {
  const edges = ['ab', 'ac', 'ad', 'bc', 'cb', 'cd'].map(([from = '', to = '']) => ({ from, to, labelled: true }))
  const { lines } = layOut(['a', 'b', 'c', 'd'], edges)
  const ends = lines.flatMap(({ points }) => points.map(({ x, y }) => `${x} ${y}`))
  assert.equal(new Set(ends).size, ends.length)
  const labels = lines.flatMap(({ label }) => label ?? [])
  assert.equal(labels.length, edges.length)
  for (const one of labels) {
    assert.deepEqual(labels.filter(({ x, y }) => Math.abs(x - one.x) < LABEL.width && Math.abs(y - one.y) < LABEL.height), [one])
  }
})
