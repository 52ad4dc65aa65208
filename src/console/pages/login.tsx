/** The login form. It stores neither name nor password: the node responds with a cookie. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { boot } from '../cluster/boot.ts'
import { logIn } from '../cluster/session.ts'
import { Field } from '../ui/dialog.tsx'
import { useAction } from '../ui/hooks.ts'
import { Logo, Problem, Text } from '../ui/parts.tsx'

export function Login({ trouble }: { trouble: unknown }) {
  const [user, setUser] = useState('root')
  const [password, setPassword] = useState('')
  const form = useRef<HTMLFormElement>(null)
  const action = useAction()
  useEffect(() => {
    document.title = 'Log in · Kvorum'
    form.current?.querySelector<HTMLElement>('[type=password]')?.focus()
  }, [])
  const submit = (event: Event): void => {
    event.preventDefault()
    action.run(() => logIn(user, password))
  }
  return (
    <main class="login">
      <Logo />
      <form ref={form} class="card" method="post" onSubmit={submit}>
        <h1>
          Log in to <Text of={boot.node} />
        </h1>
        <Field label="Name" kind="username" value={user} onInput={setUser} isRequired />
        <Field label="Password" kind="current-password" value={password} onInput={setPassword} />
        <Problem error={action.error ?? trouble} isRead />
        <button type="submit" class="primary" aria-busy={action.isBusy}>
          Log in
        </button>
      </form>
      <small>The password for root is the one set with --password on the nodes.</small>
    </main>
  )
}
