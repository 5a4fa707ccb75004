// Predicts what a container's command does, if it consists only of sleep, echo, exit, true and
// false, alone or in a shell script. Nothing is executed.

export interface LogLine {
  /** The time since the container started. */
  readonly afterMs: number;
  readonly text: string;
}

export const formatOutput = (lines: readonly LogLine[]): string =>
  lines.map(({ text }) => `${text}\n`).join('');

export interface Prediction {
  /** Infinity if the command never exits. */
  durationMs: number;
  exitCode: number;
  readonly logs: LogLine[];
}

/** A simple command, and the operator before it. */
interface Step {
  readonly operator: string;
  readonly words: string[];
}

const shells = new Set(['sh', 'bash', 'ash', 'dash']);
const baseName = (path = ''): string => path.slice(path.lastIndexOf('/') + 1);

/** Returns undefined if any part of the command is not understood. */
export function predictCommand(argv: readonly string[]): Prediction | undefined {
  const [program, ...args] = argv;
  if (!shells.has(baseName(program))) return run([{ operator: ';', words: [...argv] }], false);
  const scriptIndex = args.findIndex((word) => !/^-[ceux]+$/.test(word));
  const options = args.slice(0, scriptIndex).join('');
  const steps = options.includes('c') ? splitScript(args[scriptIndex] ?? '') : undefined;
  return steps && run(steps, options.includes('e'));
}

/** Expansions, redirections, pipes and the other special characters match no alternative. */
const token = /[ \t]+|#.*|(&&|\|\||[;\n])|((?:'[^']*'|"[^"$`\\]*"|[^\s;&|<>(){}$`\\*?'"])+)/gy;

function splitScript(script: string): Step[] | undefined {
  let step: Step = { operator: ';', words: [] };
  const steps = [step];
  let length = 0;
  for (const [text, operator, word] of script.matchAll(token)) {
    length += text.length;
    if (word !== undefined) step.words.push(word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
    else if (operator !== undefined && step.words.length > 0)
      steps.push((step = { operator, words: [] }));
  }
  // The pattern is sticky, so matching stops early at syntax that is not understood.
  return length === script.length ? steps.filter(({ words }) => words.length > 0) : undefined;
}

const isConditional = (step: Step | undefined): boolean =>
  step?.operator === '&&' || step?.operator === '||';

function run(steps: readonly Step[], exitsOnError: boolean): Prediction | undefined {
  const state: Prediction = { durationMs: 0, exitCode: 0, logs: [] };
  let isStrict = exitsOnError;
  for (const [index, { operator, words }] of steps.entries()) {
    // A shell skips the command after `||` on success, and the one after `&&` on failure.
    if (operator === (state.exitCode === 0 ? '||' : '&&')) continue;
    const [name, ...args] = words[0] === 'exec' ? words.slice(1) : words;
    const exitCode = execute(baseName(name), args, state);
    if (exitCode === undefined) return undefined;
    state.exitCode = exitCode;
    if (name === 'set' && /^-\w*e/.test(args[0] ?? '')) isStrict = true;
    // With `set -e`, a failure ends the script unless `&&` or `||` follows.
    const hasFailed = exitCode !== 0 && isStrict && !isConditional(steps[index + 1]);
    if (hasFailed || name === 'exit' || words[0] === 'exec' || state.durationMs === Infinity) break;
  }
  return state;
}

/** Returns the exit code of one command, or undefined if it is not understood. */
function execute(name: string, args: readonly string[], state: Prediction): number | undefined {
  const [first] = args;
  switch (name) {
    case 'true':
    case ':':
    case 'set':
      return 0;
    case 'false':
      return 1;
    case 'exit':
      if (first === undefined) return state.exitCode;
      return /^\d{1,9}$/.test(first) ? Number(first) % 256 : undefined;
    case 'echo':
      for (const text of args
        .slice(first === '-n' || first === '-e' ? 1 : 0)
        .join(' ')
        .split('\n'))
        state.logs.push({ afterMs: state.durationMs, text });
      return 0;
    case 'sleep':
      state.durationMs += args.reduce((total, word) => total + sleepMs(word), 0);
      return first === undefined || Number.isNaN(state.durationMs) ? undefined : 0;
    default:
      return undefined;
  }
}

const unitSeconds: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };

function sleepMs(word: string): number {
  if (word === 'infinity' || word === 'inf') return Infinity;
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?|\.\d+)([smhd]?)$/.exec(word) ?? [];
  return Number(amount) * (unitSeconds[unit] ?? 1) * 1000;
}
