/** Paging through a value that is too large to render at once. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { editableText, truncateUtf8 } from '../../text/bytes.ts'
import { count } from '../../text/format.ts'
import { Button } from '../../ui/parts.tsx'
import { EDITED_BYTES } from './item.ts'

/** `text` is the whole value, and `pager` null, if the value is small enough to be edited. */
export function usePieces(bytes: Uint8Array): { readonly text: string; readonly pager: ComponentChildren } {
  const [chosen, choose] = useState(1)
  const pieces = Math.max(1, Math.ceil(bytes.length / EDITED_BYTES))
  const piece = Math.min(chosen, pieces)
  const text = useMemo(() => {
    const endOf = (number: number): number => number && truncateUtf8(bytes, number * EDITED_BYTES).length
    return editableText(bytes.subarray(endOf(piece - 1), endOf(piece)), true)
  }, [bytes, piece])
  const pager = (
    <>
      <Button isOff={piece === 1} onClick={() => choose(piece - 1)}>
        Previous
      </Button>
      <span role="status">
        Part {count(piece)} of {count(pieces)}
      </span>
      <Button isOff={piece === pieces} onClick={() => choose(piece + 1)}>
        Next
      </Button>
    </>
  )
  return { text, pager: pieces > 1 ? pager : null }
}
