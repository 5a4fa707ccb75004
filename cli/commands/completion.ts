// `frontdesk completion` generates a shell completion script from the command and flag tables.
import { UsageError } from '../../apiserver/flags/config.js';
import type { FlagTable } from '../../apiserver/flags/parser/parse.js';

/** The part of a `Command` that completion needs. */
interface CompletableCommand {
  readonly summary: string;
  readonly flags: () => Promise<FlagTable>;
  readonly verbs?: () => Promise<Readonly<Record<string, FlagTable>>>;
}

interface CommandCompletions {
  readonly name: string;
  readonly summary: string;
  readonly verbs: readonly string[];
  readonly flags: FlagTable;
}

const writers: Readonly<Record<string, (entries: readonly CommandCompletions[]) => string>> = {
  bash: bashScript,
  zsh: (entries) =>
    `#compdef frontdesk\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(entries)}`,
  fish: fishScript,
};

export async function completion(
  commands: Readonly<Record<string, CompletableCommand>>,
  argv: readonly string[],
): Promise<number> {
  const [shell = '', extra] = argv;
  const write = Object.hasOwn(writers, shell) ? writers[shell] : undefined;
  if (write === undefined || extra !== undefined)
    throw new UsageError(`specify a shell: ${Object.keys(writers).join(', ')}`);
  const entries = Object.entries(commands).map(async ([name, { summary, verbs, flags }]) => ({
    name,
    summary,
    verbs: Object.keys((await verbs?.()) ?? {}),
    flags: await flags(),
  }));
  process.stdout.write(write(await Promise.all(entries)));
  return 0;
}

/** A flag that takes a value completes with `=`, after which bash offers file names. */
const flagWords = (flags: FlagTable): string =>
  Object.entries(flags)
    .map(([name, { value }]) => `--${name}${value === '' ? '' : '='}`)
    .join(' ');

function bashScript(entries: readonly CommandCompletions[]): string {
  const names = entries.map(({ name }) => name).join(' ');
  const cases = entries
    .map(({ name, verbs, flags }) => {
      const words = verbs.length === 0 ? '' : `words='${verbs.join(' ')}' `;
      return `    ${name}) ${words}flags='${flagWords(flags)}' ;;`;
    })
    .join('\n');
  return `_frontdesk() {
  local now="\${COMP_WORDS[COMP_CWORD]}" words='' flags=''
  COMPREPLY=()
  if [ "$COMP_CWORD" = 1 ] && [ "\${now#-}" = "$now" ]; then
    COMPREPLY=($(compgen -W '${names} help' -- "$now"))
    return
  fi
  case "\${COMP_WORDS[1]}" in
${cases}
    help) words='${names}' ;;
    *) flags='${flagWords(entries[0]?.flags ?? {})}' ;;
  esac
  case "$now" in
    -*) COMPREPLY=($(compgen -W "$flags" -- "$now")) ;;
    *) [ "$COMP_CWORD" = 2 ] && COMPREPLY=($(compgen -W "$words" -- "$now")) ;;
  esac
  case "\${COMPREPLY[0]}" in *=) compopt -o nospace 2>/dev/null ;; esac
}
complete -o default -F _frontdesk frontdesk
`;
}

function fishScript(entries: readonly CommandCompletions[]): string {
  const quoted = (text: string): string => `'${text.replace(/[\\']/g, '\\$&')}'`;
  const lines = entries.flatMap(({ name, summary, verbs, flags }) => {
    const isHere = `-n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c frontdesk -n __fish_use_subcommand -f -a ${name} -d ${quoted(summary)}`,
      ...verbs.map((verb) => `complete -c frontdesk ${isHere} -f -a ${verb}`),
      ...Object.entries(flags).map(
        ([flag, { value, help }]) =>
          `complete -c frontdesk ${isHere} -l ${flag}${value === '' ? '' : ' -r'} -d ${quoted(help)}`,
      ),
    ];
  });
  return `${lines.join('\n')}\n`;
}
