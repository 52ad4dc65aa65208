/** Highlighted JSON, to read and to edit. */
import type { TextareaHTMLAttributes } from 'preact'
import { useMemo } from 'preact/hooks'
import { displayText } from '../text/bytes.ts'
import { jsonTokens } from '../text/json.ts'

/** The rest of a longer text stays plain, because each token costs an element. */
const HIGHLIGHTED_CHARACTERS = 40_000

export function JsonText({ of }: { of: string }) {
  return useMemo(() => <Tokens of={displayText(of, true)} />, [of])
}

function Tokens({ of }: { of: string }) {
  const tokens = jsonTokens(of.slice(0, HIGHLIGHTED_CHARACTERS))
  return (
    <bdi>
      {tokens.map(([text, kind]) => (kind === undefined ? text : <span class={`json-${kind}`}>{text}</span>))}
      {of.slice(HIGHLIGHTED_CHARACTERS)}
    </bdi>
  )
}

type EditorProps = TextareaHTMLAttributes<HTMLTextAreaElement> & {
  readonly value: string
  readonly isJson: boolean
}

/** A text area that grows with its text. The text of JSON is transparent, and lies over a highlighted copy. */
export function TextEditor({ isJson, ...area }: EditorProps) {
  const { value } = area
  const isHighlighted = isJson && value.length <= HIGHLIGHTED_CHARACTERS
  return (
    <div class={isHighlighted ? 'text-editor highlighted' : 'text-editor'}>
      <pre aria-hidden="true">
        {isHighlighted ? <Tokens of={value} /> : value}
        {'\n'}
      </pre>
      <textarea rows={1} spellcheck={false} autocapitalize="off" {...area} />
    </div>
  )
}
