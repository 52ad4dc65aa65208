/** Authentication in the text protocols. The originals had no passwords, so AUTH is an added command (R19). */
import type { ErrorCode } from '../../../protocol/errors.ts'
import { logIn } from '../../security/login.ts'
import type { TextClient } from './protocol.ts'

/**
 * `words` is AUTH, an optional user name, and the password. `answer` builds the reply from the error code, which is
 * null on success. Later lines wait.
 */
export function authenticate(
  client: TextClient,
  words: readonly Buffer[],
  answer: (refused: ErrorCode | null) => string,
): void {
  const password = words.at(-1)
  if (words.length < 2 || password === undefined) return client.reply(answer('WRONG_PASSWORD'))
  const user = words.length === 3 ? String(words[1]) : 'default'
  client.stream((out) => {
    logIn(client.frontend, client.peer, user, password, 'linearizable', (who) => {
      if (typeof who !== 'string') client.authenticate(who)
      out.write(`${answer(typeof who === 'string' ? who : null)}\n`, () => out.end())
    })
  })
}
