// Builds the shell command that repeats one run of test-controller, which a report prints below
// each finding. It is the user's own command with `--replay ID` added, such as `--replay
// 2/restart`. It keeps the user's spelling of each argument, so that the user recognizes it.
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { flagOf, textsOf, type Option } from '../../option-table.ts';
import { isSwitch, optionTable, type ResolvedOptions } from '../input/options.ts';
import type { TestControllerOptions } from '../model/types.ts';

export interface Invocation {
  readonly options: ResolvedOptions;
  /** The same options as arguments of the command, without `--` and the controller's command. */
  readonly args: readonly string[];
}

const optionsWithFlag = Object.entries<Option>(optionTable).filter(
  ([, { flag }]) => flag !== undefined,
);

/** Returns the arguments that mean the same as the options of `testController()`. */
export function toArguments(options: TestControllerOptions): string[] {
  return optionsWithFlag.flatMap(([option, row]) =>
    textsOf(row, Reflect.get(options, option)).flatMap((text) => {
      if (isSwitch(row) && text === 'false') return [];
      if (isSwitch(row) && text === 'true') return [flagOf(option)];
      return [`${flagOf(option)}=${text}`];
    }),
  );
}

/** One flag with its value, such as `--timeout` and `['--timeout', '1s']`. */
interface Argument {
  readonly flag: string;
  readonly words: readonly string[];
}

/** The flags that need no value. */
const switches = optionsWithFlag
  .filter(([, row]) => isSwitch(row))
  .map(([option]) => flagOf(option));

/** Groups the words by flag, and turns `--flag=value` into two words, which need less quoting. */
function groupArguments(args: readonly string[]): Argument[] {
  const remaining = [...args];
  const groups: Argument[] = [];
  for (let word = remaining.shift(); word !== undefined; word = remaining.shift()) {
    const isLong = word.startsWith('--');
    const flag = isLong ? word.replace(/=.*/s, '') : word.slice(0, 2);
    const mayTakeSecondWord = !switches.includes(flag);
    if (mayTakeSecondWord && word === flag) {
      // The value is the next word, as in `--timeout 1s`.
      groups.push({ flag, words: [flag, ...remaining.splice(0, 1)] });
    } else if (mayTakeSecondWord && isLong) {
      // The value is split off, as for `--timeout=1s`.
      groups.push({ flag, words: [flag, word.slice(flag.length + 1)] });
    } else {
      // `--as-pod`, `--as-pod=web` and `-ojson` stay one word.
      groups.push({ flag, words: [word] });
    }
  }
  return groups;
}

/** A replay leaves out the user's flags that select runs or the output. */
const droppedFlags = [
  '--faults',
  '--quick',
  '--replay',
  '--time-budget',
  '--output',
  '-o',
  '--report',
];

/**
 * Returns the --faults flag for a replay. The ID already selects the fault, so the flag decides only
 * whether `skipped-work` is on, which is an extra check in every run. `--faults all` turns it on, and
 * `--faults default` does not.
 */
function faultArguments({ faults, selection, asPod }: ResolvedOptions): string[] {
  if (faults.length === 0) return [];
  if (selection.checksSkippedWork) return ['--faults', 'all'];
  // Without the flag, --as-pod would select all faults.
  return asPod === false ? [] : ['--faults', 'default'];
}

/**
 * @param usesDefaultTimeout Leaves out the user's --timeout, so that the replay shows whether a
 * finding came only from too short a timeout.
 */
export function formatReplayCommand(
  { options, args }: Invocation,
  id: string,
  usesDefaultTimeout = false,
): string {
  const dropped = usesDefaultTimeout ? [...droppedFlags, '--timeout'] : droppedFlags;
  const kept = groupArguments(args).filter(({ flag }) => !dropped.includes(flag));
  const words = [
    'frontdesk',
    'test-controller',
    ...kept.flatMap((argument) => argument.words),
    ...faultArguments(options),
    '--replay',
    id,
    '--',
    ...options.command,
  ];
  return words.map(quoteArgument).join(' ');
}
