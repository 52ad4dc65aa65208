/** The form field for one value of a row. It keeps NULL, empty text and the column's default apart. */
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import {
  type CellValue,
  isJsonType,
  isTextType,
  type RelationColumn,
  shortType,
} from '../../model/catalog.ts'
import { EXCERPT_CHARACTERS } from '../../model/rows.ts'
import { bytesOf, displayText, editableText } from '../../text/bytes.ts'
import { indented, isJsonDocument } from '../../text/json.ts'
import { TextEditor } from '../../ui/json.tsx'
import { Button, Text } from '../../ui/parts.tsx'

interface ValueProps {
  readonly column: RelationColumn
  /** undefined in a new row. */
  readonly stored: CellValue | undefined
  readonly entered: readonly [column: number, input: CellValue, isEscaped: boolean] | undefined
  readonly isReadOnly: boolean
  readonly isBusy: boolean
  /** `stored` is only the start of the value. */
  readonly isCut: boolean
  readonly isFirst: boolean
  /** It is the only field, so typing replaces its text. */
  readonly isAlone: boolean
  /** undefined withdraws the input. */
  readonly onInput: (input: CellValue | undefined, isEscaped: boolean) => void
  readonly onDownload: (() => void) | null
}

/** A text area hides control characters and drops carriage returns, so a value that has any is edited with escapes. */
export function inputOf(value: CellValue, isEscaped: boolean): CellValue {
  return value !== null && isEscaped ? editableText(value, true) : value
}

export function valueOfInput(input: CellValue, isEscaped: boolean): CellValue {
  if (input === null || !isEscaped) return input
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytesOf(input))
  } catch {
    throw new Error('Not saved: the \\xNN escapes are not valid UTF-8')
  }
}

export function ValueField(props: ValueProps) {
  const { column, stored, entered, isReadOnly, isCut, isFirst, onDownload } = props
  const { name, type, choices } = column
  const id = useId()
  const element = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const control = isFirst ? element.current?.querySelector<HTMLElement>('textarea, select') : null
    // A dialog that is not open yet ignores focus(), and looks for this attribute when it opens.
    control?.setAttribute('autofocus', '')
    control?.focus()
    if (!(control instanceof HTMLTextAreaElement) || isCut || control.value.includes('\n')) return
    control.setSelectionRange(props.isAlone ? 0 : control.value.length, control.value.length)
  }, [])
  const isEscaped =
    entered?.[2] ?? (choices === null && stored != null && displayText(stored, true) !== stored)
  const original =
    stored === undefined
      ? stored
      : inputOf(isCut ? `${stored?.slice(0, EXCERPT_CHARACTERS)}…` : stored, isEscaped)
  const input = entered === undefined ? original : entered[1]
  const enter = (next: CellValue | undefined): void => props.onInput(next, isEscaped)
  const isLocked = isReadOnly || (isCut && entered === undefined)
  const notes = [
    column.comment,
    isCut &&
      entered === undefined &&
      `This is only the start of the value. Download ${onDownload ? 'it' : 'the rows'} to see the rest.`,
    isEscaped && '\\xNN stands for one byte.',
  ].filter(Boolean)
  const placeholder = input === undefined ? whenOmitted(column) : input === null ? 'NULL' : 'empty'
  return (
    <div class={entered === undefined ? 'field value-field' : 'field value-field changed'} ref={element}>
      <div>
        <label for={id}>
          <Text of={name} />
        </label>
        <small>{displayText(shortType(type))}</small>
        {isCut && onDownload && (
          <Button kind="quiet" label={`Download ${name}`} onClick={onDownload}>
            Download
          </Button>
        )}
        {!isLocked && isJsonType(type) && input && !input.includes('\n') && isJsonDocument(input) && (
          <Button kind="quiet" label={`Indent ${name}`} onClick={() => enter(indented(input))}>
            Indent
          </Button>
        )}
        {!isReadOnly && <Shortcuts {...props} input={input} onEnter={enter} />}
      </div>
      {choices !== null && !isLocked ? (
        <select
          id={id}
          value={input == null ? -1 : choices.indexOf(input)}
          onInput={(event) => enter(choices[Number(event.currentTarget.value)] ?? input)}
        >
          {input == null && <option value={-1}>{displayText(placeholder)}</option>}
          {choices.map((choice, at) => (
            <option value={at}>{displayText(choice)}</option>
          ))}
        </select>
      ) : (
        <TextEditor
          id={id}
          isJson={isJsonType(type)}
          value={input ?? ''}
          placeholder={displayText(placeholder)}
          readOnly={isLocked || props.isBusy}
          onKeyDown={submitOnEnter}
          onInput={({ currentTarget: { value } }) => enter(value === '' ? emptied(props) : value)}
        />
      )}
      {notes.length > 0 && (
        <small>
          <Text of={notes.join(' ')} />
        </small>
      )}
    </div>
  )
}

function whenOmitted({ initial, isNullable }: RelationColumn): string {
  if (initial === null) return isNullable ? 'NULL' : 'required'
  return initial.startsWith('generated ') ? initial : `default: ${initial}`
}

/** What a field means once its text has been deleted. Its placeholder says so. */
function emptied({ column, stored }: ValueProps): CellValue | undefined {
  if (stored === undefined) return undefined
  return isTextType(column.type) || !column.isNullable ? '' : null
}

function Shortcuts({
  column: { name, type, isNullable, initial },
  stored,
  entered,
  input,
  onEnter,
}: ValueProps & { input: CellValue | undefined; onEnter: (input: CellValue | undefined) => void }) {
  const button = (title: string, next: CellValue | undefined) => (
    <Button kind="quiet" label={`${title}: ${name}`} onClick={() => onEnter(next)}>
      {title}
    </Button>
  )
  const isNull = input === null || (input === undefined && initial === null)
  return (
    <>
      {entered !== undefined && button(stored === undefined ? 'Reset' : 'Undo', undefined)}
      {isTextType(type) && input == null && button('Set empty', '')}
      {isNullable && !isNull && button('Set NULL', null)}
    </>
  )
}

/** Enter saves, unless the value has several lines. Shift-Enter starts a new line, and Ctrl-Enter always saves. */
function submitOnEnter(event: KeyboardEvent): void {
  const { value, form } = event.currentTarget as HTMLTextAreaElement
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
  if (value.includes('\n') && !event.ctrlKey && !event.metaKey) return
  event.preventDefault()
  form?.requestSubmit()
}
