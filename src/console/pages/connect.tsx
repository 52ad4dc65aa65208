/** The Overview's card with the node's connection strings. */
import { session } from '../cluster/session.ts'
import { Card, Text } from '../ui/parts.tsx'
import { useObservable } from '../ui/store.ts'

export function Connect() {
  const { urls, hasPassword } = useObservable(session) ?? {}
  if (urls === undefined) return null
  return (
    <Card title="Connect" aside={hasPassword && <small>Clients also need your password.</small>}>
      <dl class="connect">
        {Object.entries({ PostgreSQL: urls.postgres, Redis: urls.redis, HTTP: urls.http }).map(
          ([name, url]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>
                {url === null && 'Off. Start the node with '}
                <code>
                  <Text of={url ?? '--postgres-port 5432'} />
                </code>
              </dd>
            </div>
          ),
        )}
      </dl>
    </Card>
  )
}
