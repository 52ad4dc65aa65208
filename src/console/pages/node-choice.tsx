/** A node selector for pages that show per-node data. The console hands over to the selected member. */
import { view } from '../cluster/monitor.ts'
import { moveTo } from '../cluster/move.ts'
import { Button, Text } from '../ui/parts.tsx'
import { useStore } from '../ui/store.ts'

export function NodeChoice() {
  const { own, members } = useStore(view)
  const offered = members.filter(({ node, origin, isReady }) => node === own || (origin !== '' && isReady))
  if (offered.length < 2) return null
  return (
    <fieldset class="choice" aria-label="Node">
      {offered
        .toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true }))
        .map(({ node, origin }) => (
          <Button
            key={node}
            isPressed={node === own}
            onClick={() => node !== own && moveTo(origin, own, 'chosen')}
          >
            <Text of={node} />
          </Button>
        ))}
    </fieldset>
  )
}
