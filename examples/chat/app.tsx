/** The chat's page. It talks directly to the database, whose policies decide what the user may read and write. */
import { connect, sql } from 'kvorum'
import { useLiveQuery } from 'kvorum/react'
import { StrictMode, useActionState, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { logIn, logOut } from './login.ts'

declare const NODES: string[]
type Message = { id: string; account: string; author: string; body: string }

const db = await connect(NODES, { dialect: 'postgres', token: await logIn() })
const [me] = await db.sql<{ name: string }>`SELECT current_setting('request.jwt.claim.name') AS name`

function Chat() {
  const [room, setRoom] = useState('general')
  const rooms = useLiveQuery<{ name: string }>(db, 'SELECT name FROM rooms')
  return (
    <>
      <nav>
        {rooms.rows.map(({ name }) => (
          <button key={name} type="button" aria-current={name === room} onClick={() => setRoom(name)}>
            #{name}
          </button>
        ))}
        {rooms.error && <p role="alert">{rooms.error.message}</p>}
        <footer>
          <p>
            Logged in as <b>{me?.name}</b>
          </p>
          <button type="button" onClick={logOut}>
            Log out
          </button>
        </footer>
      </nav>
      <Room key={room} room={room} />
    </>
  )
}

function Room({ room }: { room: string }) {
  const membership = useLiveQuery(db, sql`SELECT room FROM members WHERE room = ${room}`)
  const messages = useLiveQuery<Message>(db, sql`SELECT * FROM messages WHERE room = ${room}`, {
    lastRows: 200,
  })
  const [failure, setFailure] = useState<Error>()
  const [draft, setDraft] = useState('')
  const error = membership.error ?? messages.error ?? failure
  const isMember = membership.rows.length > 0

  const run = (write: Promise<unknown>) => write.then(() => setFailure(undefined), setFailure)
  const join = () => run(db.sql`INSERT INTO members (room) VALUES (${room}) ON CONFLICT DO NOTHING`)
  const leave = () => run(db.sql`DELETE FROM members WHERE room = ${room}`)
  // The text stays in its field until the database has stored it.
  const send = () =>
    db.sql`INSERT INTO messages (room, body) VALUES (${room}, ${draft})`.then(() => setDraft(''))
  const [, post, isSending] = useActionState(() => run(send()), undefined)

  return (
    <main>
      <header>
        <h1>#{room}</h1>
        <button type="button" disabled={membership.isLoading} onClick={isMember ? leave : join}>
          {isMember ? 'Leave' : 'Join'}
        </button>
      </header>
      <section>
        <ul>
          {messages.rows.map(({ id, account, author, body }) => (
            <li key={id}>
              <b title={account}>{author}</b> {body}
            </li>
          ))}
        </ul>
      </section>
      {error && <p role="alert">{error.message}</p>}
      <form action={post}>
        <input
          value={draft}
          onChange={({ target }) => setDraft(target.value)}
          readOnly={isSending}
          aria-label="Message"
          required
          autoComplete="off"
          disabled={!isMember}
          placeholder={isMember ? 'Write a message' : 'Join this room to read and write'}
        />
        <button type="submit" disabled={!isMember || isSending}>
          Send
        </button>
      </form>
    </main>
  )
}

createRoot(document.getElementById('chat') as Element).render(
  <StrictMode>
    <Chat />
  </StrictMode>,
)
