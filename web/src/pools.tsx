// Pools: what each has ordered, why, and the box-hours that it has used.
import { boxLink } from './links.ts'
import { useStore } from './store.ts'
import { localTimes } from './words.ts'

export function Pools() {
  const store = useStore()
  const pools = store.state.status?.pools ?? []
  if (pools.length === 0) return null
  return (
    <dl class="facts" aria-label="Pools">
      {pools.map(({ pool, says, trouble, machines }) => [
        <dt key={pool}>pool {pool}</dt>,
        <dd key={`${pool} says`}>
          {machines.length === 0 ? says : (
            <details>
              <summary>{says}</summary>
              {machines.map(({ name, node, state, says }) => (
                <div key={name}>
                  {node ? <a class="within" href={boxLink(name)}>{name}</a> : name} <span class={state === 'serving' ? '' : 'busy'}>{state}</span>
                  <span class="faint">, {localTimes(says, store.now())}</span>
                </div>
              ))}
            </details>
          )}
          {trouble && <div class="bad">{trouble}</div>}
        </dd>,
      ])}
    </dl>
  )
}
