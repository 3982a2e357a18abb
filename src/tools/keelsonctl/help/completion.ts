/** `completion`: prints a shell completion script. */

import { ExitCode } from '../../../platform/command-line/failure.ts'
import { UsageFailure } from '../../../platform/command-line/flags.ts'
import { command } from '../shared/command.ts'
import { loadCommands } from '../shared/lazy-program.ts'
import { bashCompletion } from './completion-bash.ts'
import { fishCompletion } from './completion-fish.ts'
import { collectCompletionWords } from './completion-words.ts'
import { zshCompletion } from './completion-zsh.ts'

const scripts = { bash: bashCompletion, fish: fishCompletion, zsh: zshCompletion }

export const completion = command({
  name: 'completion',
  usage: 'completion [bash|zsh|fish]',
  summary: 'Prints a script for tab completion in bash, zsh or fish',
  description: `Prints a script by which a shell completes commands, flags and their values. It needs neither a server nor this program.

  bash   source <(keelsonctl completion bash)
         keelsonctl completion bash > /etc/bash_completion.d/keelsonctl
  zsh    keelsonctl completion zsh > "\${fpath[1]}/_keelsonctl"     (with 'autoload -U compinit; compinit' in ~/.zshrc)
  fish   keelsonctl completion fish > ~/.config/fish/completions/keelsonctl.fish`,
  choices: Object.keys(scripts),
  async run({ program, session, args }) {
    const [shell, ...more] = args
    if (shell === undefined || more.length > 0) {
      throw new UsageFailure(ExitCode.Error, `accepts 1 arg(s), received ${args.length}`)
    }
    if (!Object.hasOwn(scripts, shell)) {
      throw new UsageFailure(ExitCode.Error, `invalid argument "${shell}" for "${program.name} completion"`)
    }
    const words = collectCompletionWords(await loadCommands(program))
    await session.outVerbatim(scripts[shell as keyof typeof scripts](program.name.replace(' ', '-'), words))
  },
})
