/** The console's entry point: shows the login form until there is a session, then the pages. */
import { render } from 'preact'
import { renewSession, session, sessionError } from './cluster/session.ts'
import { Frame } from './frame.tsx'
import { Login } from './pages/login.tsx'
import { useObservable } from './ui/store.ts'

function App() {
  const who = useObservable(session)
  const error = useObservable(sessionError)
  if (who === undefined && error === null) return null
  return who ? <Frame who={who} /> : <Login trouble={error} />
}

// After a handover the page is the response to a form, which a reload must not resubmit.
history.replaceState(null, '', location.href)
render(<App />, document.getElementById('app') as HTMLElement)
void renewSession()
