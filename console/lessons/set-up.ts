import type { Lesson, LessonStep } from './lesson.ts';

export type ShellCommand = Pick<LessonStep, 'command' | 'control' | 'keepsRunning'>;

/** Returns the commands that lead from any state to the precondition of the step with this index. */
export function listSetUpCommands(
  { abort, cleanup, steps }: Lesson,
  index: number,
): ShellCommand[] {
  // Another lesson may have left the terminal at an earlier revision, or the cluster with faults.
  const reset = ['eval "$(frontdesk at now)"', 'frontdesk learn heal', abort, cleanup];
  const resetCommands = reset.flatMap((command) => (command === undefined ? [] : { command }));
  // The console's commands act on what the members have reported, which takes a moment.
  const pace = (step: ShellCommand): ShellCommand[] =>
    step.command.startsWith('frontdesk learn') ? [{ command: 'sleep 0.5' }, step] : [step];
  return [...resetCommands, ...steps.slice(0, index).flatMap(pace)];
}

/** The time in which a command that keeps running has sent its request. */
export const startUpSeconds = 2;

/** Joins commands into one line. In the terminal of another cluster, it stops when `heal` fails. */
export const joinCommands = (commands: readonly ShellCommand[]): string =>
  commands
    .map(({ command, keepsRunning }) =>
      keepsRunning ? `${command} & sleep ${startUpSeconds}` : command,
    )
    .join('; ')
    .replace(/(?<=^[^;]*; frontdesk learn heal); (.*)/, ' && { $1; }');
