// What would be lost if a box died now. The cluster decides that (api/nodes/box_loss.h); this shows it.
import { useState } from 'preact/hooks'
import { boxLink, serviceLink, volumeLink } from './links.ts'
import { Survivals } from './mirrors.tsx'
import { Unanswered } from './parts.tsx'
import { useAnswer, useStore, useTick } from './store.ts'
import { localTimes } from './words.ts'

export interface Loss { kind: 'data' | 'writes' | 'outage' | 'interruption'; text: string; volume?: string; service?: string }
interface Losses { summary: string; all_boxes?: string; boxes: { node: string; losses: Loss[] }[] }

export const LOSS_TONES = { data: 'bad', writes: 'busy', outage: 'busy', interruption: '' }
const LOOK_PAUSE = 15_000
const BOXES_SHOWN = 12
const ASKED_ALONE_MAX = 64 // boxes, beyond which the question is dear and a person asks it

// Asked again when the cluster has settled after a change.
export function useLosses(): { answer?: Losses; failure?: string } {
  const { state } = useStore()
  const tick = useTick(LOOK_PAUSE)
  const { steady = '', mirrors = [], survival = [] } = state.status ?? {}
  const copies = [...mirrors.map((mirror) => `${mirror.state} ${mirror.copies[0]?.node ?? ''}`), ...survival.map(({ survives }) => survives)].join()
  return useAnswer<Losses>('/v1/losses', state.nodes.size > ASKED_ALONE_MAX ? 0 : `${tick} ${steady} ${state.services.size} ${copies}`)
}

export function LossSection() {
  const { state } = useStore()
  const [asked, setAsked] = useState(false)
  return (
    <section aria-labelledby="losses">
      <h2 id="losses">What would I lose if a box died now?</h2>
      {asked || state.nodes.size <= ASKED_ALONE_MAX ? <Answer /> : <button onClick={() => { setAsked(true) }}>Find out</button>}
      <Survivals />
    </section>
  )
}

function Answer() {
  const now = useStore().now()
  const { answer, failure } = useLosses()
  if (!answer) return <Unanswered failure={failure} />
  const worst = answer.boxes[0]?.losses[0]?.kind
  const summary = <strong class={worst ? LOSS_TONES[worst] : 'good'}>{answer.summary}</strong>
  const aside = <p class="faint">Not counted: objects that were uploaded with a single copy.</p>
  const allBoxes = answer.all_boxes && <p class="faint">{localTimes(answer.all_boxes, now)}</p>
  if (!worst) return <><p>{summary}</p>{aside}{allBoxes}</>
  return (
    <><details>
      <summary>{summary}</summary>
      <dl class="facts">
        {answer.boxes.slice(0, BOXES_SHOWN).map(({ node, losses }) => [
          <dt key={node}><a href={boxLink(node)}>{node}</a></dt>,
          <dd key={`${node} losses`}>{losses.map(({ kind, text, volume, service }) => {
            const link = volume ? volumeLink(volume) : service && serviceLink(service)
            return <div key={text} class={LOSS_TONES[kind]}>{link ? <a class="within" href={link}>{localTimes(text, now)}</a> : text}</div>
          })}</dd>,
        ])}
      </dl>
      {answer.boxes.length > BOXES_SHOWN && <p class="faint">and {answer.boxes.length - BOXES_SHOWN} more boxes</p>}
      {aside}
    </details>{allBoxes}</>
  )
}
