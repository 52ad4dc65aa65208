/** `kvorum help` and `kvorum completion`. Both are derived from the registered commands. */
import { Argument, type Command } from 'commander'
import { printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { withExamples, withJson } from '../subcommand.ts'

export function addHelpCommands(program: Command): void {
  const completion = program
    .command('completion')
    .description('Print a shell completion script for subcommands and flags.')
    .addArgument(new Argument('<shell>', 'Shell to print the script for.').choices(['bash', 'zsh', 'fish']))
    .action(async (shell: 'bash' | 'zsh' | 'fish') => {
      const [{ completions }, { commandTree }] = await Promise.all([
        import('./completion.ts'),
        import('./command-tree.ts'),
      ])
      const script = completions[shell](commandTree(program))
      printResult({ shell, script }, script)
    })
  withExamples(withJson(completion, 'Print a JSON object with the fields shell and script.'), [
    'kvorum completion bash > ~/.local/share/bash-completion/completions/kvorum',
    'kvorum completion fish > ~/.config/fish/completions/kvorum.fish',
  ])
  const help = program
    .command('help [words...]')
    .description(
      'Show help for a subcommand or a Redis command. A name in capitals always means the Redis command.',
    )
    .action((words: string[]) => printHelp(program, words))
  withExamples(withJson(help, 'Print the help as JSON.'), [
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
