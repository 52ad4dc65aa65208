/** A node selector for pages that show per-node data. The console hands over to the selected member. */

import { handOverTo } from '../cluster/handover.ts'
import { view } from '../cluster/monitor.ts'
import { Button, Text } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'

export function NodeChoice() {
  const { own, members } = useObservable(view)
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
            onClick={() => node !== own && handOverTo(origin, own, 'chosen')}
          >
            <Text of={node} />
          </Button>
        ))}
    </fieldset>
  )
}
