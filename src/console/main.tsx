/** Starts the console: the login until there is a session, then the frame with its pages. */
import { render } from 'preact'
import { renewSession, session, trouble } from './cluster/session.ts'
import { Frame } from './frame.tsx'
import { Login } from './pages/login.tsx'
import { useStore } from './ui/store.ts'

function App() {
  const who = useStore(session)
  const error = useStore(trouble)
  if (who === undefined && error === null) return null
  return who ? <Frame who={who} /> : <Login trouble={error} />
}

// A page that came by a hand-over is the answer to a form, which reloading must not send again.
history.replaceState(null, '', location.href)
render(<App />, document.getElementById('app') as HTMLElement)
void renewSession()
