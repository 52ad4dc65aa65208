/** The layout around every page: navigation, the current user and node, and notices about that node. */

import type { ComponentType } from 'preact'
import { useEffect, useErrorBoundary, useRef, useState } from 'preact/hooks'
import { carried, type HandoverState, memberOrigins } from './cluster/boot.ts'
import { reloadForMembers } from './cluster/handover.ts'
import { barred, monitor, view } from './cluster/monitor.ts'
import { logOut } from './cluster/session.ts'
import { healthOf } from './model/cluster-view.ts'
import { Accounts } from './pages/accounts.tsx'
import { Activity } from './pages/activity.tsx'
import { Backups } from './pages/backups.tsx'
import { Clients } from './pages/clients.tsx'
import { Keys } from './pages/keys/keys.tsx'
import { Members } from './pages/members.tsx'
import { Overview } from './pages/overview.tsx'
import { Sizes } from './pages/sizes.tsx'
import { Slow } from './pages/slow.tsx'
import { Sql } from './pages/sql/sql.tsx'
import { Statements } from './pages/statements.tsx'
import { Tables } from './pages/tables/tables.tsx'
import { orphanedError } from './ui/change.ts'
import { useAction, useTask } from './ui/hooks.ts'
import { Button, Empty, Logo, PageHead, Problem, Text } from './ui/parts.tsx'
import { hrefOf, route } from './ui/route.ts'
import { type Destination, Shortcuts } from './ui/shortcuts.tsx'
import { useObservable } from './ui/store.ts'
import { switchTheme } from './ui/theme.ts'
import type { ConsoleSession } from './wire.ts'

const PAGES: readonly (Destination & { readonly Page: ComponentType })[] = [
  { name: 'overview', title: 'Overview', letter: 'o', Page: Overview },
  { name: 'members', title: 'Members', letter: 'm', Page: Members },
  { name: 'keys', title: 'Keys', letter: 'k', Page: Keys },
  { name: 'tables', title: 'Tables', letter: 't', Page: Tables },
  { name: 'sql', title: 'SQL', letter: 'q', Page: Sql },
  { name: 'sizes', title: 'Sizes', letter: 'z', Page: Sizes },
  { name: 'accounts', title: 'Accounts', letter: 'a', Page: Accounts },
  { name: 'backups', title: 'Backups', letter: 'b', Page: Backups },
  { name: 'activity', title: 'Activity', letter: 'v', Page: Activity },
  { name: 'statements', title: 'Statements', letter: 'r', Page: Statements },
  { name: 'slow', title: 'Slow commands', letter: 's', Page: Slow },
  { name: 'clients', title: 'Clients', letter: 'c', Page: Clients },
]

const REASONS: Readonly<Record<Exclude<HandoverState['reason'], 'members'>, string>> = {
  silent: 'stopped responding',
  unready: 'is no longer ready',
  chosen: 'is no longer selected',
}

export function Frame({ who }: { who: ConsoleSession }) {
  const { page } = useObservable(route)
  const { title, Page } = PAGES.find(({ name }) => name === page) ?? { title: 'Not found', Page: NotFound }
  const main = useRef<HTMLElement>(null)
  const leaving = useAction()
  useTask(who.user, monitor)
  useEffect(() => {
    document.title = `${title} · Kvorum`
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true })
  }, [title])
  return (
    <div class="frame">
      <header class="side">
        <Logo />
        <nav aria-label="Pages">
          {PAGES.map((one) => (
            <a key={one.name} href={hrefOf(one.name)} aria-current={one.name === page ? 'page' : undefined}>
              {one.title}
            </a>
          ))}
        </nav>
        <HealthBadge who={who} />
        <div class="tools">
          <Button kind="quiet" onClick={switchTheme}>
            Theme
          </Button>
          <Shortcuts pages={PAGES} />
          {who.hasPassword && (
            <Button kind="quiet" onClick={() => leaving.run(logOut)}>
              Log out
            </Button>
          )}
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        <Problem error={leaving.error} />
        <Problem error={useObservable(orphanedError)}>
          <Button onClick={() => orphanedError.set(null)}>Dismiss</Button>
        </Problem>
        <HandoverNotice />
        <Outage />
        <BarredNotice />
        <ErrorBoundary key={page} Page={Page} />
      </main>
    </div>
  )
}

/** Error boundary: a page that crashes must not break the other pages or failover. */
function ErrorBoundary({ Page }: { Page: ComponentType }) {
  const [error] = useErrorBoundary()
  return error ? <Problem error={error} isRead /> : <Page />
}

function HealthBadge({ who }: { who: ConsoleSession }) {
  const now = useObservable(view)
  const { tone, title } = healthOf(now)
  return (
    <a class="standing" href={hrefOf('overview')}>
      <span class={`dot ${tone}`}>
        <Text of={title} />
      </span>
      <small>
        <Text of={who.user} /> on <Text of={now.own} />
      </small>
    </a>
  )
}

function HandoverNotice() {
  const [isShown, setShown] = useState(true)
  if (carried === null || !isShown) return null
  const { from, reason, isUnsettled, isCut } = carried
  if (reason === 'chosen' && !isUnsettled && !isCut) return null
  const text =
    reason === 'members'
      ? 'The console has reloaded to reach members that started after it was opened.'
      : `${from} ${REASONS[reason]}, so the console switched to ${view.value.own}.`
  return (
    <div class="notice warn" role="status">
      <div>
        <Text of={text} />
        {isUnsettled && (
          <small>
            A change was in progress. It may or may not have been applied, so check before you retry.
          </small>
        )}
        {isCut && <small>Your unsaved input was too large to carry over.</small>}
      </div>
      <Button onClick={() => setShown(false)}>Dismiss</Button>
    </div>
  )
}

function BarredNotice() {
  const names = useObservable(barred).map(({ name }) => name)
  if (useObservable(view).state !== 'ready' || names.length === 0) return null
  return (
    <div class="notice warn" role="status">
      <div>
        <Text of={`The console must reload before it can reach ${names.join(', ')} and fail over.`} />
        <small>It does so as soon as that interrupts nothing.</small>
      </div>
      <Button onClick={reloadForMembers}>Reload now</Button>
    </div>
  )
}

function Outage() {
  const { own, state } = useObservable(view)
  if (state !== 'silent') return null
  const latest = new Map([...memberOrigins, ...barred.value].map((member) => [member.name, member]))
  const others = [...latest.values()].filter(({ name }) => name !== own)
  return (
    <div class="notice bad" role="alert">
      <div>
        <Text of={`${own} is not responding. The console will resume as soon as any member responds.`} />
        <small>
          {others.map(({ name, origin }) => (
            <a key={name} href={`${origin}/console${location.hash}`} target="_blank" rel="noreferrer">
              Open <Text of={name} />
            </a>
          ))}
        </small>
      </div>
    </div>
  )
}

function NotFound() {
  return (
    <>
      <PageHead title="Not found" />
      <Empty title="This page does not exist">
        <a href={hrefOf('overview')}>Go to the overview</a>
      </Empty>
    </>
  )
}
