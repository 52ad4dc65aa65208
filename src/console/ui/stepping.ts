/** Keyboard movement in the list of a finder, which is a single tab stop. */

const ITEMS = '.found :is(a, button, summary)'

/** Moves from the search field to the list. */
export function enterList(event: KeyboardEvent): void {
  if (event.key !== 'ArrowDown' && event.key !== 'Enter') return
  event.preventDefault()
  document.querySelector<HTMLElement>('.found :is(a, button)')?.focus()
}

export function stepThroughList(event: KeyboardEvent): void {
  const items = [...document.querySelectorAll<HTMLElement>(ITEMS)].filter(
    (item) => !item.matches('details:not([open]) > a'),
  )
  const at = items.indexOf(event.target as HTMLElement)
  const next = { ArrowDown: items[at + 1], ArrowUp: items[at - 1], Home: items[0], End: items.at(-1) }[
    event.key
  ]
  if (next === undefined) return
  event.preventDefault()
  next.focus()
}
