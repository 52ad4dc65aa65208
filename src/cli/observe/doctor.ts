/**
 * Implementation of `kvorum doctor`: collects diagnostics, runs every check, and prints findings with suggested fixes.
 */
import { ConnectionError } from '../../client/connection.ts'
import { counted } from '../../lib/counted.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { visibleText } from '../../remote/text-width.ts'
import { printResult } from '../exit.ts'
import { clusterChecks, refusalOf } from './cluster-checks.ts'
import { collectDiagnostics } from './diagnostics.ts'
import { type ClusterDiagnostics, type DoctorFinding, fail, unchecked } from './findings.ts'
import { nodeChecks } from './node-checks.ts'
import { ClusterObserver, isMaxClientsError } from './observer.ts'

const CHECKS = Object.entries({ ...clusterChecks, ...nodeChecks })
const RESULT_WIDTH = 'unchecked'.length + 2
const NAME_WIDTH = Math.max(...CHECKS.map(([name]) => name.length)) + 2

export async function runDoctor(target: TargetOptions): Promise<void> {
  const findings = await diagnoseCluster(target)
  const count = (result: DoctorFinding['result']): number =>
    findings.filter((one) => one.result === result).length
  const well = `${count('pass')} passed, ${counted(count('warn'), 'warning')}`
  const sum = `${well}, ${count('fail')} failed, ${count('unchecked')} not checked`
  printResult({ ok: count('fail') === 0, findings }, ...findings.flatMap(linesOf), '', sum)
  const failed = new Set(findings.filter(({ result }) => result === 'fail').map(({ check }) => check))
  if (failed.size > 0) throw new CliError(exitCodes.noQuorum, `Failed checks: ${[...failed].join(', ')}`)
}

/** Throws only if the responding node denies this user access. */
export async function diagnoseCluster(target: TargetOptions): Promise<readonly DoctorFinding[]> {
  let observer: ClusterObserver
  try {
    observer = await ClusterObserver.open(target)
  } catch (error) {
    const { message } = error as Error
    if (!(error instanceof ConnectionError) && !isMaxClientsError(message)) throw error
    const remedy =
      'Start the nodes, or connect to a running one with kvorum -u redis://host:port (add --tls and --cacert for TLS)'
    const verdict = isMaxClientsError(message)
      ? refusalOf('the node', message)
      : fail(`no node responds: ${message}`, remedy, 'KvorumDown')
    return [
      { check: 'members', ...verdict },
      ...CHECKS.slice(1).map(([check]) => ({ check, ...unchecked('no node responds') })),
    ]
  }
  try {
    return runChecks(await collectDiagnostics(observer, target))
  } finally {
    observer.close()
  }
}

export function runChecks(evidence: ClusterDiagnostics): readonly DoctorFinding[] {
  return CHECKS.flatMap(([check, run]) => run(evidence).map((verdict) => ({ check, ...verdict })))
}

function linesOf({ check, result, message, remedy, runbook }: DoctorFinding): string[] {
  const word = result === 'fail' || result === 'warn' ? result.toUpperCase() : result
  const below = [remedy && `fix: ${remedy}`, runbook && `see: docs/runbooks/${runbook}.md`]
  return [
    word.padEnd(RESULT_WIDTH) + check.padEnd(NAME_WIDTH) + message,
    ...below.flatMap((line) => (line ? ' '.repeat(RESULT_WIDTH + NAME_WIDTH) + line : [])),
  ].map(visibleText)
}
