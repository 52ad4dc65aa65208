/**
 * The SQL editor, loaded only with the SQL page. It lives in a shadow root, where CodeMirror adopts its style sheets
 * instead of adding style elements, which the CSP forbids. Tab leaves it like any other field.
 */
import {
  acceptCompletion,
  autocompletion,
  type CompletionSource,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  ifNotIn,
} from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { PostgreSQL, SQLDialect, sql } from '@codemirror/lang-sql'
import { bracketMatching, HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import { Compartment, StateEffect, StateField } from '@codemirror/state'
import {
  Decoration,
  type DecorationSet,
  EditorView,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  placeholder,
} from '@codemirror/view'
import { tags } from '@lezer/highlight'
import { quoted } from '../../text/statements.ts'
import type { SelectedSql } from './error-position.ts'

/** Column names, by namespace and then by table. */
export type CompletionCatalog = ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>

export interface Editor {
  /** Returns the selection, or the whole text if nothing is selected. */
  chosen(): SelectedSql
  /** Underlines the word at an offset until the next edit; null clears the mark. Keeps the selection. */
  markFault(offset: number | null): void
  /** Appends a statement and selects it. */
  append(text: string): void
  setCatalog(catalog: CompletionCatalog): void
  destroy(): void
}

export interface EditorOptions {
  readonly text: string
  readonly onInput: (text: string) => void
  readonly onRun: () => void
}

/** Only the keywords that Kvorum supports; PostgreSQL has about a thousand. */
const DIALECT = SQLDialect.define({
  ...PostgreSQL.spec,
  keywords:
    'add all alter analyze and as asc begin between by cascade case cast check column commit conflict constraint ' +
    'create cross cube default delete desc describe distinct do drop else end except execute exists explain ' +
    'filter flush following from full group grouping having if ilike in index inner insert intersect into is join ' +
    'key lateral left like limit namespace namespaces natural not nothing offset on options or order outer over ' +
    'partition password preceding primary recursive rename returning right role rollback rollup rows schema ' +
    'select set sets shared show stream table tables then to truncate unbounded union unique update use user ' +
    'using values when where window with',
  types:
    'bigint boolean bytes date datetime decimal double embedding float int json serial smallint text time timestamp uuid varchar',
  builtin:
    'avg coalesce count current_user length lower max min now round snowflake_id sum ulid upper uuid_v7',
})

const COLOURS = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--accent)' },
  { tag: [tags.typeName, tags.standard(tags.name)], color: 'var(--violet)' },
  { tag: tags.string, color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
])

const THEME = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.6' },
  '.cm-content': { padding: '10px 0', caretColor: 'var(--text)' },
  '.cm-gutters': { background: 'none', border: 'none', color: 'var(--muted)', paddingLeft: '8px' },
  '.fault': { textDecoration: 'underline wavy var(--bad)', textUnderlineOffset: '3px' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-tooltip': { background: 'var(--surface)', border: '1px solid var(--edge)', borderRadius: '6px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 10px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    background: 'var(--accent-soft)',
    color: 'var(--accent)',
  },
})

const setFault = StateEffect.define<DecorationSet>()
const FAULT = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (marks, { docChanged, effects }) =>
    effects.find((effect) => effect.is(setFault))?.value ?? (docChanged ? Decoration.none : marks),
  provide: (field) => EditorView.decorations.from(field),
})

function faultAt({ state }: EditorView, offset: number | null): DecorationSet {
  if (offset === null || state.doc.length === 0) return Decoration.none
  const from = Math.min(offset, state.doc.length - 1)
  const to = Math.max(from + 1, state.wordAt(from)?.to ?? 0)
  return Decoration.set(Decoration.mark({ class: 'fault' }).range(from, to))
}

export function openEditor(host: HTMLElement, { text, onInput, onRun }: EditorOptions): Editor {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' })
  const language = new Compartment()
  const run = (view: EditorView): boolean => {
    closeCompletion(view)
    onRun()
    return true
  }
  const own = [
    { key: 'Mod-Enter', run },
    { key: 'Tab', run: acceptCompletion },
  ]
  const extensions = [
    keymap.of([...own, ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap]),
    [history(), lineNumbers(), highlightSpecialChars(), bracketMatching(), closeBrackets()],
    [autocompletion({ icons: false }), syntaxHighlighting(COLOURS), THEME, FAULT, EditorView.lineWrapping],
    placeholder('SELECT NOW(), CURRENT_USER()'),
    EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
    language.of(languageOf(new Map())),
    EditorView.contentAttributes.of({ 'aria-label': 'SQL', tabindex: '0' }),
    EditorView.updateListener.of(({ docChanged, state }) => docChanged && onInput(state.doc.toString())),
  ]
  const view = new EditorView({ root, parent: root, doc: text, extensions })
  return {
    chosen() {
      const { from, to, empty } = view.state.selection.main
      if (empty) return { before: '', text: view.state.doc.toString() }
      return { before: view.state.sliceDoc(0, from), text: view.state.sliceDoc(from, to) }
    },
    markFault: (offset) => view.dispatch({ effects: setFault.of(faultAt(view, offset)) }),
    append(statement) {
      const from = view.state.doc.length
      const insert = `${from === 0 ? '' : '\n'}${statement}`
      const selection = { anchor: from + insert.length - statement.length, head: from + insert.length }
      view.dispatch({ changes: { from, insert }, selection, scrollIntoView: true })
      view.focus()
    },
    setCatalog: (catalog) => view.dispatch({ effects: language.reconfigure(languageOf(catalog)) }),
    destroy: () => view.destroy(),
  }
}

/** By default Chromium copies the old text's colour to the new as an inline style, which the CSP forbids. */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  const { state } = view
  const { from, to, empty } = state.selection.main
  if (inputType !== 'insertText' || data === null || empty) return false
  const insert = () =>
    state.update(state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true })
  const isTaken = state.facet(EditorView.inputHandler).some((take) => take(view, from, to, data, insert))
  if (!isTaken) view.dispatch(insert())
  return true
}

function languageOf(catalog: CompletionCatalog) {
  // CodeMirror does not escape quotes in a name, and treats a dot in a key as a path separator.
  const entry = (label: string) => ({ label, apply: quoted(label) })
  const level = <T, Children>(named: ReadonlyMap<string, T>, childrenOf: (one: T) => Children) =>
    Object.fromEntries(
      [...named].map(([name, one]) => [
        name.replaceAll('.', '\\.'),
        { self: entry(name), children: childrenOf(one) },
      ]),
    )
  const schema = level(catalog, (tables) => level(tables, (columns) => columns.map(entry)))
  const support = sql({
    dialect: DIALECT,
    schema,
    defaultSchema: defaultSchemaOf(catalog),
    upperCaseKeywords: true,
  })
  return [support, DIALECT.language.data.of({ autocomplete: columnsOfNamedTables(catalog) })]
}

function defaultSchemaOf(catalog: CompletionCatalog): string {
  return catalog.has('default') ? 'default' : 'public'
}

/** CodeMirror completes columns only after a table name, but people usually write them unqualified. */
function columnsOfNamedTables(catalog: CompletionCatalog): CompletionSource {
  return (context) => {
    const word = context.matchBefore(/[\w.]*/)
    if (word === null || word.text.includes('.') || (word.text === '' && !context.explicit)) return null
    const named = context.state.doc.toString().matchAll(/\b(?:from|join|into|update)\s+(?:(\w+)\.)?(\w+)/gi)
    const columns = [...named].flatMap(
      ([, namespace = defaultSchemaOf(catalog), table = '']) => catalog.get(namespace)?.get(table) ?? [],
    )
    const options = [...new Set(columns)].map((label) => ({ label, apply: quoted(label), boost: 1 }))
    return ifNotIn(['String', 'LineComment', 'BlockComment'], () => ({
      from: word.from,
      options,
      validFor: /^\w*$/,
    }))(context)
  }
}
