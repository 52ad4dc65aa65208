/** Tests of the bash completion script, run in bash. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { buildProgram } from '../program.ts'
import { completeCommand } from '../redis/command-help.ts'
import { commandTree } from './command-tree.ts'
import { completions } from './completion.ts'

const program = buildProgram()
program.command("odd$(echo>&2)`echo>&2`'*").description("it's $(echo>&2)")
const script = completions.bash(commandTree(program))

/** The completions offered with the cursor at the end of the last word. */
function offered(...words: string[]): string[] {
  const input = `${script}\nCOMP_WORDS=(kvorum "$@"); COMP_CWORD=$#; _kvorum; printf '%s\\n' "\${COMPREPLY[@]}"`
  const { stdout, stderr } = spawnSync('bash', ['-s', '--', ...words], { input, encoding: 'utf8' })
  assert.equal(stderr, '')
  return stdout.split('\n').filter(Boolean)
}

test('bash offers the verbs, flags and choices of the place where the cursor is', () => {
  assert.equal(offered('').length, program.commands.length)
  assert.deepEqual(offered('-n', 'node', 'cluster', 'st'), ['start', 'stop', 'status'])
  assert.deepEqual(offered('scan', '--t'), ['--type', '--timeout', '--tls'])
  assert.deepEqual(offered('scan', '--type', 's'), ['string', 'set', 'stream'])
  assert.deepEqual(offered('completion', ''), ['bash', 'zsh', 'fish'])
  assert.deepEqual([offered('--cacert', ''), offered('--', 's')], [[], []])
})

test('a name stays text, in the script and on the line', () => {
  assert.deepEqual(offered('odd'), ["odd\\$\\(echo\\>\\&2\\)\\`echo\\>\\&2\\`\\'\\*"])
})

test('the shell completes commands, subcommands and what help is asked for', () => {
  assert.deepEqual(completeCommand('hgeta'), [['hgetall '], 'hgeta'])
  assert.deepEqual(completeCommand('CLIENT SETN'), [['SETNAME '], 'SETN'])
  assert.deepEqual(completeCommand('help @ha'), [['@hash '], '@ha'])
  assert.deepEqual(completeCommand('get ke'), [[], 'ke'])
})
