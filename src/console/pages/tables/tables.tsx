/** The Tables page: the tables and views of a database on one side, the selected one on the other. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { textRunner } from '../../cluster/sql.ts'
import {
  type ListedRelation,
  MAIN_DATABASE,
  type RelationName,
  readDatabases,
  readHomeDatabase,
  readRelation,
  readRelations,
  shownDatabase,
} from '../../model/catalog.ts'
import { accessNote } from '../../model/row-access.ts'
import { displayText } from '../../text/bytes.ts'
import { count } from '../../text/format.ts'
import { useDraft } from '../../ui/drafts.ts'
import { useLoad } from '../../ui/hooks.ts'
import { Icon } from '../../ui/icon.tsx'
import { Badge, Button, Empty, PageHead, Shown, Text } from '../../ui/parts.tsx'
import { hrefOf, hrefWith, route, setParams } from '../../ui/route.ts'
import { enterList, stepThroughList } from '../../ui/stepping.ts'
import { useObservable } from '../../ui/store.ts'
import { tableHref } from './address.ts'
import { RowsView } from './rows-view.tsx'
import { Structure } from './structure.tsx'

const KIND_NOTES = {
  table: '',
  view: '',
  'materialized view': '',
  'partitioned table': 'Its partitions store these rows.',
  'user table': 'Each account has its own rows in this table. These are yours.',
  'stream table': 'Each account has its own rows in this table. They expire, and cannot be edited.',
}

export function Tables() {
  const { db, table } = useObservable(route).params
  const [last] = useDraft<string>('database')
  // The page resumes the database chosen here or in SQL, but a link to a table always means the same table.
  const database = db ?? (table === undefined ? last : MAIN_DATABASE)
  return database === null ? <Home /> : <Database database={shownDatabase(database)} />
}

function Home() {
  const home = useLoad('home', async (signal) => {
    const db = await readHomeDatabase(textRunner(MAIN_DATABASE, signal))
    if (!signal.aborted) setParams({ db })
  })
  return (
    <>
      <PageHead title="Tables" />
      <Shown of={home}>{() => null}</Shown>
    </>
  )
}

function Database({ database }: { database: string }) {
  const { db, schema = 'public', table } = useObservable(route).params
  const [, setLast] = useDraft<string>('database')
  const [round, setRound] = useState(0)
  const chosen = table === undefined ? null : { schema, table }
  const databases = useLoad('databases', (signal) => readDatabases(textRunner(MAIN_DATABASE, signal)))
  const relations = useLoad(database, (signal) => readRelations(textRunner(database, signal)))
  const [search, setSearch] = useState('')
  useLayoutEffect(() => {
    setLast(database)
    // Reloading or going back must show this database again.
    if (table === undefined) setParams({ db: database })
  }, [database, db, table])
  const refresh = (): void => {
    databases.reload()
    relations.reload()
    setRound(round + 1)
  }
  return (
    <>
      <PageHead title="Tables">
        <DatabaseChoice
          all={databases.value}
          chosen={database}
          onChoose={(name) => location.assign(tableHref(name))}
        />
        <Button onClick={refresh}>Refresh</Button>
      </PageHead>
      <div class={chosen === null ? 'browser' : 'browser chosen'}>
        <div class="card finder">
          <search>
            <input
              type="search"
              aria-label="Search tables"
              placeholder="Search tables"
              spellcheck={false}
              value={search}
              onKeyDown={enterList}
              onInput={(event) => setSearch(event.currentTarget.value)}
            />
          </search>
          <Shown of={relations}>
            {(all) => <RelationList database={database} all={all} search={search} chosen={chosen} />}
          </Shown>
        </div>
        {chosen === null ? (
          <div class="card unchosen">
            <Empty title="Select a table">Browse and edit its rows, or see its columns and indexes.</Empty>
          </div>
        ) : (
          <Chosen key={tableHref(database, chosen)} database={database} name={chosen} round={round} />
        )}
      </div>
    </>
  )
}

export function DatabaseChoice({
  all = [],
  chosen,
  onChoose,
}: {
  all: readonly string[] | undefined
  chosen: string
  onChoose: (database: string) => void
}) {
  return (
    <label class="labeled">
      <small>Database</small>
      <select aria-label="Database" value={chosen} onInput={(event) => onChoose(event.currentTarget.value)}>
        {[...new Set([...all, chosen])].map((name) => (
          <option key={name} value={name}>
            {displayText(name)}
          </option>
        ))}
      </select>
    </label>
  )
}

interface ListProps {
  readonly database: string
  readonly all: readonly ListedRelation[]
  readonly search: string
  readonly chosen: RelationName | null
}

function RelationList({ database, all, search, chosen }: ListProps) {
  const found = all.filter(({ schema, table }) =>
    `${schema}.${table}`.toLowerCase().includes(search.toLowerCase()),
  )
  const current = found.find(({ schema, table }) => schema === chosen?.schema && table === chosen.table)
  useEffect(
    () => document.querySelector('.found [aria-current=true]')?.scrollIntoView({ block: 'nearest' }),
    [current],
  )
  if (all.length === 0) {
    return (
      <Empty title="No tables">
        This database has none that this account may use. Create one in the{' '}
        <a href={hrefOf('sql')}>SQL editor</a>, or load a file with <code>kvorum import</code>.
      </Empty>
    )
  }
  if (found.length === 0) return <Empty title="No matching tables" />
  const schemas = new Map<string, ListedRelation[]>()
  for (const one of found) if (!schemas.get(one.schema)?.push(one)) schemas.set(one.schema, [one])
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys move the focus among its links
    <div class="found" onKeyDown={stepThroughList}>
      {[...schemas].map(([schema, relations]) => (
        <details key={schema} open>
          <summary>
            <Icon name="next" />
            <Text of={schema} /> <small>{count(relations.length)}</small>
          </summary>
          {relations.map((one) => (
            <a
              key={one.table}
              href={tableHref(database, one)}
              title={displayText(one.table)}
              aria-current={one === current}
              tabIndex={one === (current ?? found[0]) ? 0 : -1}
            >
              <Icon name={one.isView ? 'view' : 'table'} />
              <Text of={one.table} />
              {one.isView && <small>view</small>}
            </a>
          ))}
        </details>
      ))}
    </div>
  )
}

function Chosen({ database, name, round }: { database: string; name: RelationName; round: number }) {
  const isStructure = useObservable(route).params.view === 'structure'
  const loaded = useLoad('relation', (signal) => readRelation(textRunner(database, signal), database, name))
  const [firstRound] = useState(round)
  useEffect(() => void (round !== firstRound && loaded.reload()), [round])
  const { value: relation } = loaded
  const notes = relation ? [KIND_NOTES[relation.kind], accessNote(relation)].filter(Boolean).join(' ') : ''
  return (
    <section class="card relation" aria-label="Selected table">
      <header>
        <a class="back" href={tableHref(database)}>
          ← All tables
        </a>
        <h2>
          <span>
            <Text of={name.schema} />.
          </span>
          <Text of={name.table} />
        </h2>
        {relation && relation.kind !== 'table' && <Badge>{relation.kind.replace(/^user/, 'per-user')}</Badge>}
        <div class="tabs">
          <a href={hrefWith({ view: undefined })} aria-current={!isStructure}>
            Rows
          </a>
          <a href={hrefWith({ view: 'structure' })} aria-current={isStructure}>
            Structure
          </a>
        </div>
      </header>
      <Shown of={loaded}>
        {(found) =>
          found === null ? (
            <Empty title="Table not found">It does not exist, or this account has no privilege on it.</Empty>
          ) : isStructure ? (
            <Structure database={database} relation={found} />
          ) : (
            <RowsView database={database} relation={found} note={notes} round={round} />
          )
        }
      </Shown>
    </section>
  )
}
