// Volumes: where they are, their mirrors, what the death of their box would cost, and their backups.
import { useEffect, useState } from 'preact/hooks'
import { type Action, Actions } from './act.tsx'
import { boxLink, volumeLink } from './links.ts'
import { LOSS_TONES, type Loss, useLosses } from './losses.tsx'
import { MirrorFacts, MirrorState } from './mirrors.tsx'
import { Rows, ServiceLinks, Unanswered } from './parts.tsx'
import { type Mirror } from './state.ts'
import { useAnswer, useStore, useTick } from './store.ts'
import { bytes, clock, exactClock, localTimes } from './words.ts'

interface Trial { result: string; at_ms: number; text: string }
interface Restored { says: string; backups: { restored_ms: number }[] }
interface Volume { volume: string; node: string; state: string; services: string[]; bytes?: number; device?: string; last_test?: Trial; restored?: Restored; mirror?: Mirror; has_backup?: boolean }
interface Backup { name: string; at_ms: number; size: number; copies: number; restored_ms?: number }
interface Work { state: 'none' | 'running' | 'done' | 'failed'; work?: 'test' | 'restore'; began_ms?: number; text?: string }
interface Asked { state: Work['state']; began_ms?: number; text?: string; stops: string[]; refusal?: string }

const LOOK_PAUSE = 10_000 // each box measures its volumes for it
const WORK_PAUSE = 1000
const LIST_WAIT = 30_000 // a store outside the cluster is asked too
const TRIAL_TONES: Record<string, string> = { passed: 'good', failed: 'bad' }

const restoredWords = (at: number | undefined): string => (at === undefined ? 'not known' : at === 0 ? 'never restored' : `restored on ${new Date(at).toLocaleDateString()}`)

function Place({ volume }: { volume: Volume }) {
  if (volume.state === 'outside') return <span class="breaks">{volume.device}</span>
  return <><a href={boxLink(volume.node)}>{volume.node}</a>{volume.state !== 'alive' && <span class="bad"> ({volume.state})</span>}</>
}

function useLossOf(): (volume: Volume) => Loss | undefined {
  const losses = useLosses().answer?.boxes.flatMap((box) => box.losses) ?? []
  const byVolume = new Map(losses.map((loss) => [loss.volume, loss]))
  return ({ volume }) => byVolume.get(volume)
}

// Asked again when a mirror changes its state or its writer.
function useVolumes(when: unknown = ''): { answer?: Volume[]; failure?: string } {
  const mirrors = useStore().state.status?.mirrors ?? []
  const states = mirrors.map(({ state, copies }) => `${state} ${copies[0]?.node ?? ''}`).join()
  return useAnswer<Volume[]>('/v1/volumes', `${useTick(LOOK_PAUSE)} ${states} ${String(when)}`)
}

export function VolumesPage() {
  const { answer: volumes, failure } = useVolumes()
  const mirrors = volumes?.some(({ mirror }) => mirror) ?? false
  const lossOf = useLossOf()
  return (
    <section>
      <h1>Volumes</h1>
      {!volumes ? <Unanswered failure={failure} /> : volumes.length === 0 ? <p class="faint">No service has a volume.</p> : (
        <table>
          <thead><tr><th>Volume</th><th>Box</th>{mirrors && <th>Mirror</th>}<th class="wide">Used by</th><th class="number wide">Size</th><th>Backup</th><th class="wide">Last test</th></tr></thead>
          <Rows items={volumes} columns={mirrors ? 7 : 6} draw={(volume) => {
            const loss = lossOf(volume)
            const backedUp = volume.has_backup ?? (loss && loss.kind !== 'data')
            const others = volume.mirror?.copies.filter(({ node }) => node !== volume.node) ?? []
            return (
              <tr key={volume.volume}>
                <th scope="row"><a href={volumeLink(volume.volume)}>{volume.volume}</a></th>
                <td><Place volume={volume} /></td>
                {mirrors && <td>{volume.mirror ? <MirrorState mirror={volume.mirror} /> : '-'}{others.map(({ node }) => <div key={node} class="faint breaks">with {node}</div>)}</td>}
                <td class="wide"><ServiceLinks names={volume.services} /></td>
                <td class="number wide">{volume.bytes === undefined ? '-' : bytes(volume.bytes)}</td>
                <td>{backedUp === undefined ? '-' : backedUp ? <span class="good">yes</span> : <span class="bad">no usable backup</span>}{volume.restored && <div class="faint">{restoredWords(volume.restored.backups.at(-1)?.restored_ms ?? 0)}</div>}</td>
                <td class={`wide ${TRIAL_TONES[volume.last_test?.result ?? ''] ?? 'faint'}`}>{volume.last_test?.result ?? '-'}</td>
              </tr>
            )
          }} />
        </table>
      )}
      <p class="faint">A volume lives on one box, or with <code>x-survive</code> on two. A mirror also replicates accidental changes and deletions, so it does not replace backups.</p>
    </section>
  )
}

export function VolumePage({ name }: { name: string }) {
  const store = useStore()
  const [ended, setEnded] = useState(0) // when the last test or restore began that has ended
  const { answer: volumes, failure } = useVolumes(ended)
  const lossOf = useLossOf()
  const volume = volumes?.find((each) => each.volume === name)
  const loss = volume && lossOf(volume)
  const now = store.now()
  return (
    <>
      <section>
        <h1>{name}</h1>
        {!volumes ? <Unanswered failure={failure} /> : !volume ? <p>No volume has this name now. <a href="#/volumes">All volumes</a></p> : (
          <dl class="facts">
            <dt>{volume.state === 'outside' ? 'Mounted from' : 'Box'}</dt><dd><Place volume={volume} /></dd>
            <dt>Used by</dt><dd><ServiceLinks names={volume.services} /></dd>
            <dt>Size</dt><dd>{volume.bytes === undefined ? 'not known' : bytes(volume.bytes)}</dd>
            {volume.mirror && <MirrorFacts mirror={volume.mirror} />}
            {loss && <><dt>At risk if its box fails</dt><dd class={LOSS_TONES[loss.kind]}>{localTimes(loss.text, now)}</dd></>}
            {volume.restored && <><dt>Backups</dt><dd>{volume.restored.says}</dd></>}
            <dt>Last backup test</dt>
            <dd class={TRIAL_TONES[volume.last_test?.result ?? ''] ?? ''}>{volume.last_test ? `${clock(volume.last_test.at_ms, now)}: ${volume.last_test.text}` : 'never'}</dd>
          </dl>
        )}
      </section>
      {volumes && volume?.state !== 'outside' && (
        <section>
          <h2>Backups</h2>
          {store.may('admin') ? <Backups volume={name} users={volume?.services ?? []} restored={volume?.restored?.says ?? ''} onEnded={setEnded} />
            : <p class="faint">Listing, making, testing and restoring backups needs a token with the role admin.</p>}
        </section>
      )}
    </>
  )
}

const WORK_WORDS = {
  test: { running: 'The test is running ...', done: 'The test has ended.', failed: 'The test failed.' },
  restore: { running: 'The restore is running ...', done: 'The restore is done.', failed: 'The restore failed.' },
}

// Shows nothing for a volume without x-copies, which the route refuses.
function BackUpNow({ volume, path }: { volume: string; path: string }) {
  const now = useStore().now()
  const { answer: asked } = useAnswer<Asked>(`${path}/now`, useTick(WORK_PAUSE))
  if (!asked) return null
  const action: Action = {
    name: 'Back up now', needs: 'admin', ask: `Back up ${volume} now?`, method: 'POST', path: `${path}/now`, done: '',
    tells: `${asked.stops.length > 0 ? `The backup stops ${asked.stops.join(', ')} until the files have been copied.` : 'No service is stopped for the backup.'} The oldest backup may expire.`,
  }
  return (
    <>
      {asked.refusal ? <p class="faint">No backup can be made now: {asked.refusal}</p> : <Actions label={`A new backup of ${volume}`} actions={[action]} />}
      <div aria-live="polite">
        {asked.state !== 'none' && (
          <p class={`lines breaks ${asked.state === 'failed' ? 'bad' : asked.state === 'running' ? 'busy' : ''}`}>
            {asked.text ?? 'The backup is running ...'} <span class="faint">(requested {exactClock(asked.began_ms ?? 0, now)})</span>
          </p>
        )}
      </div>
    </>
  )
}

function Backups({ volume, users, restored, onEnded }: { volume: string; users: string[]; restored: string; onEnded: (began: number) => void }) {
  const store = useStore()
  const now = store.now()
  const path = `/v1/volumes/${encodeURIComponent(volume)}/backups`
  const made = store.state.events.findLast(({ kind, about }) => (kind.startsWith('copy.') || kind === 'backup.gone') && about === volume)?.at_ms
  const { answer, failure } = useAnswer<{ backups: Backup[]; incomplete: string }>(path, `${made ?? 0} ${restored} ${store.connection.origin}`, LIST_WAIT)
  const { answer: work } = useAnswer<Work>(`${path}/work`, useTick(WORK_PAUSE))
  const [begun, setBegun] = useState(false)
  useEffect(() => {
    if (work?.state === 'running') setBegun(true)
    else if (work?.began_ms) onEnded(work.began_ms)
    if (work?.state === 'done' || work?.state === 'failed') setBegun(false)
  }, [work?.state, work?.began_ms])
  if (!answer) return <Unanswered failure={failure} />
  const services = users.join(', ') || "the volume's service"
  const test: Action = {
    name: 'Test the newest backup', needs: 'admin', ask: `Test the newest backup of ${volume}?`, method: 'POST', path: `${path}/test`, done: '',
    tells: `An isolated replica of ${services} starts with the data of the backup and runs its health check. Running replicas are not affected.`,
  }
  const restore = ({ name, at_ms: at }: Backup): Action => ({
    name: 'Restore', needs: 'admin', danger: true, ask: `Restore ${volume} from the backup of ${exactClock(at, now)}?`, done: '',
    tells: name.endsWith('.dump') ? `The restore stops ${services} until the dump has been loaded into a new volume. The current data is kept under another name.`
      : `The restore stops ${services} until the files have been replaced. The current files are kept under another name if the box has the disk space.`,
    method: 'POST', path: `${path}/restore`, body: () => ({ backup: name }),
  })
  return (
    <>
      <BackUpNow volume={volume} path={path} />
      {answer.incomplete && <p class="bad lines">This list is not complete: {answer.incomplete}</p>}
      {answer.backups.length === 0 ? !answer.incomplete && <p class="faint">None. <code>x-copies</code> on the volume in the compose file schedules backups.</p>
        : <Actions label={`Actions for the backups of ${volume}`} actions={[test]} />}
      <div role="status">
        {work?.work && work.state !== 'none' && (
          <p class={`lines ${work.state === 'failed' ? 'bad' : work.state === 'running' ? 'busy' : ''}`}>
            <strong>{WORK_WORDS[work.work][work.state]}</strong> {work.text} <span class="faint">(started {exactClock(work.began_ms ?? 0, now)})</span>
          </p>
        )}
        {begun && work?.state === 'none' && <p class="bad">The box that ran the test or restore has failed or restarted. The outcome is not known: check the service.</p>}
      </div>
      {answer.backups.length > 0 && (
        <table>
          <thead><tr><th>Created</th><th class="number">Size</th><th>Destination</th><th class="wide">Restored</th><th><span class="unseen">Restore</span></th></tr></thead>
          <Rows items={[...answer.backups].sort((a, b) => b.at_ms - a.at_ms)} columns={5} draw={(backup) => (
            <tr key={backup.name}>
              <th scope="row">{exactClock(backup.at_ms, now)}</th>
              <td class="number">{bytes(backup.size)}</td>
              <td class="breaks">{backup.name.startsWith('backups/') ? <a href={`#/object/${encodeURIComponent(backup.name)}`}>in the cluster</a> : backup.name.slice(0, backup.name.lastIndexOf('/'))}</td>
              <td class="wide">{restoredWords(backup.restored_ms)}</td>
              <td><Actions label={`Actions for ${backup.name}`} actions={[restore(backup)]} /></td>
            </tr>
          )} />
        </table>
      )}
    </>
  )
}
