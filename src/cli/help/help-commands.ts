/** `kvorum help` and `kvorum completion`. Both are derived from the registered commands. */
import { Argument, type Command } from 'commander'
import { printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { withExamples, withJson } from '../subcommand.ts'

export function addHelpCommands(program: Command): void {
  const completion = program
    .command('completion')
    .description('Print the script with which a shell completes verbs and flags.')
    .addArgument(new Argument('<shell>', 'Which shell.').choices(['bash', 'zsh', 'fish']))
    .action(async (shell: 'bash' | 'zsh' | 'fish') => {
      const [{ completions }, { commandTree }] = await Promise.all([
        import('./completion.ts'),
        import('./command-tree.ts'),
      ])
      const script = completions[shell](commandTree(program))
      printResult({ shell, script }, script)
    })
  withExamples(withJson(completion, 'shell and script'), [
    'kvorum completion bash > ~/.local/share/bash-completion/completions/kvorum',
    'kvorum completion fish > ~/.config/fish/completions/kvorum.fish',
  ])
  const help = program
    .command('help [words...]')
    .description(
      'Print help for a verb, or syntax and summary of a command of Redis; in capitals always the latter.',
    )
    .action((words: string[]) => printHelp(program, words))
  withExamples(withJson(help, 'the verb with its flags and verbs, or the commands'), [
    'kvorum help cluster start',
    'kvorum help HSET',
    'kvorum help @list',
  ])
}

async function printHelp(program: Command, words: readonly string[]): Promise<void> {
  let command = program
  for (const word of words) command = command.commands.find((child) => child.name() === word) ?? command
  if (words.length > 0 && !program.commands.some((child) => child.name() === words[0])) {
    const { printCommandHelp } = await import('../redis/command-help.ts')
    return printCommandHelp(words)
  }
  if (!isJsonOutput()) return command.outputHelp()
  const { commandTree } = await import('./command-tree.ts')
  printResult(commandTree(command))
}
