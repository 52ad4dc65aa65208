/** A SQL value as every grid shows it. NULL and empty text look different from any text. */
import { isJsonType } from '../model/catalog.ts'
import { JsonText } from './json.tsx'
import { Text } from './parts.tsx'

export function CellView({ text, type, max }: { text: string | null; type: string; max: number }) {
  if (text === null) return <small class="null">NULL</small>
  if (text === '') return <small class="null blank">empty</small>
  const shown = text.length > max ? `${text.slice(0, max)}…` : text
  if (isJsonType(type)) return <JsonText of={shown} />
  // The \x that starts bytes is not an escape.
  return /^(bytea|bytes)(\[\])?$/.test(type) ? <bdi>{shown}</bdi> : <Text of={text} hasLines max={max} />
}
