// Numbers and times as people read them. Pure.

const two = (value: number): string => String(value).padStart(2, '0')

// 14:02, or 2026-12-22 14:02 where that was another day.
export function clock(at: number, now: number): string {
  const date = new Date(at)
  const time = `${two(date.getHours())}:${two(date.getMinutes())}`
  return date.toDateString() === new Date(now).toDateString() ? time : `${day(date)} ${time}`
}

export const day = (date: Date): string => `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`

// 14:02:07
export function exactClock(at: number, now: number): string {
  return `${clock(at, now)}:${two(new Date(at).getSeconds())}`
}

// The cluster writes times in UTC.
export function localTimes(text: string, now: number): string {
  return text.replace(/\b(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC\b/g, (found, date: string, time: string) => {
    const at = Date.parse(`${date}T${time}Z`)
    return Number.isNaN(at) ? found : clock(at, now)
  })
}

export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

export function bytes(value: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let at = 0
  while (value >= 1024 && at < units.length - 1) {
    value /= 1024
    at += 1
  }
  return `${value >= 10 || at === 0 ? Math.round(value) : value.toFixed(1)} ${units[at] ?? ''}`
}

// Three digits at most: 0.04, 7.3, 1200 as 1.2k.
export function short(value: number): string {
  if (value >= 1e6) return `${(value / 1e6).toFixed(1)}M`
  if (value >= 1000) return `${(value / 1000).toFixed(value >= 1e4 ? 0 : 1)}k`
  if (value >= 10 || Number.isInteger(value)) return String(Math.round(value))
  return value.toFixed(value >= 1 ? 1 : 2)
}

// 40 s, 3 min, 2 h
export function span(ms: number): string {
  const seconds = Math.max(0, ms / 1000)
  if (seconds < 100) return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)} s`
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`
}

const LAST_WORDS = 5

// The last lines of a task that failed. `output` has lines `TASK  WORDS`, `failure` is `TASK: REASON`.
export function lastWords(output: string, failure: string): string[] {
  const own = output.split('\n').flatMap((line) => {
    const task = line.slice(0, line.indexOf('  '))
    return task !== '' && failure.startsWith(`${task}: `) ? [line.slice(task.length + 2)] : []
  })
  return own.slice(-LAST_WORDS)
}

export const LINE_MAX = 2000

/* eslint-disable no-control-regex */
// What a terminal would obey: colours and cursor moves (CSI), titles and links (OSC), and the short escapes (ECMA-48).
const ESCAPES = /\u001b(\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(\u0007|\u001b\\)|[ -/]*[0-~])/g
// Other control characters, and those that turn the direction of text.
const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g
/* eslint-enable no-control-regex */

// A line of output as the page shows it: plain text, and never endless. Of a long line the part around `sought` is kept.
export function logLine(line: string, sought = ''): string {
  const found = line.indexOf(sought)
  const from = found + sought.length > LINE_MAX ? Math.max(0, found - LINE_MAX / 10) : 0
  const part = line.slice(from, from + LINE_MAX * 4)
  const plain = part.replace(ESCAPES, '').replace(/\r+(?=.)/g, ' ').replace(CONTROLS, '')
  if (part.length === line.length && plain.length <= LINE_MAX) return plain
  return `${from > 0 ? '... ' : ''}${plain.slice(0, LINE_MAX)} ... (${bytes(line.length)} or more; homeostat logs shows all of it)`
}

const DAY_MS = 86_400_000

// in 12 days, 3 h ago
export function distance(at: number, now: number): string {
  const far = Math.abs(at - now)
  const words = far < 2 * DAY_MS ? span(far) : `${Math.floor(far / DAY_MS)} days`
  return at < now ? `${words} ago` : `in ${words}`
}

export const messageOf = (reason: unknown): string => (reason instanceof Error ? reason.message : String(reason))
