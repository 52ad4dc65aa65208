/** The filter form above a grid. A row must match all filters. */
import { useEffect, useRef } from 'preact/hooks'
import type { Relation } from '../../model/catalog.ts'
import { OPERATORS, type RowFilter } from '../../model/row-query.ts'
import { displayText } from '../../text/bytes.ts'
import { Icon } from '../../ui/icon.tsx'
import { Button } from '../../ui/parts.tsx'

interface FiltersProps {
  readonly relation: Relation
  readonly filters: readonly RowFilter[]
  /** The form holds exactly the filters that the grid shows. */
  readonly isApplied: boolean
  readonly onInput: (filters: readonly RowFilter[]) => void
  readonly onApply: (filters: readonly RowFilter[]) => void
}

export function Filters({ relation, filters, isApplied, onInput, onApply }: FiltersProps) {
  const form = useRef<HTMLFormElement>(null)
  useEffect(() => {
    if (!isApplied)
      [...(form.current?.querySelectorAll<HTMLElement>('[aria-label=Column]') ?? [])].at(-1)?.focus()
  }, [filters.length])
  if (filters.length === 0) return null
  const submit = (event: Event): void => {
    event.preventDefault()
    onApply(filters)
  }
  return (
    <form ref={form} class="filters" aria-label="Filters" onSubmit={submit}>
      {filters.map((filter, at) => (
        <fieldset aria-label={`Filter ${at + 1}`}>
          <small>{at === 0 ? 'where' : 'and'}</small>
          <FilterFields
            relation={relation}
            filter={filter}
            onInput={(next) => onInput(filters.with(at, next))}
          />
          <Button kind="quiet" label="Remove filter" onClick={() => onApply(filters.toSpliced(at, 1))}>
            <Icon name="close" />
          </Button>
          {at === filters.length - 1 && (
            <button type="submit" class={isApplied ? undefined : 'primary'}>
              Apply
            </button>
          )}
        </fieldset>
      ))}
    </form>
  )
}

function FilterFields({
  relation: { columns },
  filter: [name, operator, value],
  onInput,
}: {
  relation: Relation
  filter: RowFilter
  onInput: (filter: RowFilter) => void
}) {
  const choices = columns.find((column) => column.name === name)?.choices
  const listId = `choices-${columns.findIndex((column) => column.name === name)}`
  return (
    <>
      <select
        aria-label="Column"
        value={name}
        onInput={(event) => onInput([event.currentTarget.value, operator, value])}
      >
        {[...new Set([...columns.map((column) => column.name), name])].map((one) => (
          <option key={one} value={one}>
            {displayText(one)}
          </option>
        ))}
      </select>
      <select
        aria-label="Operator"
        value={operator}
        onInput={(event) => onInput([name, event.currentTarget.value as RowFilter[1], value])}
      >
        {Object.keys(OPERATORS).map((one) => (
          <option key={one}>{one}</option>
        ))}
      </select>
      <input
        type="text"
        aria-label="Value"
        placeholder={operator === 'like' ? 'Pattern with % and _' : undefined}
        list={choices ? listId : undefined}
        spellcheck={false}
        autocapitalize="off"
        disabled={!OPERATORS[operator]}
        value={OPERATORS[operator] ? value : ''}
        onInput={(event) => onInput([name, operator, event.currentTarget.value])}
      />
      {choices && (
        <datalist id={listId}>
          {choices.map((choice) => (
            <option key={choice} value={choice} />
          ))}
        </datalist>
      )}
    </>
  )
}
