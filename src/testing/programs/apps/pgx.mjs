/** Go's pgx, built without modules from Debian's sources. */
import { resolve } from 'node:path'
import { workerSteps } from './service.mjs'
import { finish, tool } from './steps.mjs'

tool('go build pgx_uses.go', {
  GO111MODULE: 'off',
  GOPATH: '/usr/share/gocode',
  GOCACHE: resolve('../go-cache'),
})
await workerSteps(['./pgx_uses'])
finish()
