/** Test of psql and the JavaScript drivers, unmodified. `npm run tool -- programs` also runs psycopg and JDBC. */
import { extendedTest as test } from '../../extended.ts'
import { skipWithoutApplication } from '../applications.ts'
import { DRIVERS, runDriversOnKvorum, runDriversOnPostgres } from './drivers.ts'

const drivers = DRIVERS.filter(({ command }) => command === process.execPath)
const skip = drivers.map(skipWithoutApplication).find(Boolean) ?? false

test('P24, P25: drivers work through any node, and while the leader is killed', { skip }, () =>
  runDriversOnKvorum(drivers),
)

test('the same programs pass on PostgreSQL', { skip }, () => runDriversOnPostgres(drivers))
