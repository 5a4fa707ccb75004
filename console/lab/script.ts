// Finds what remains of an experiment's next step after the student's own commands, in parts that
// are small enough to watch. A play adds them to the position as if the student had given them.
import type { LabState, PendingMessage } from './lab-state.ts';
import type { Lab } from './lab.ts';
import { replay, type Position } from './position.ts';

/** A command of one tick or one round of delivery at most. */
interface Part {
  readonly command: string;
  /** The contents of the messages that it delivers or drops, or else the command itself. */
  readonly effects: readonly string[];
}

/** The IDs of messages depend on the order of the commands, so they are compared by content. */
const contentOf = ({ sender, to, message }: PendingMessage): string =>
  JSON.stringify([sender, to, message]);

const takesMessages = (command: string): boolean => /^(?:deliver|drop)/.test(command);

const messagesOf = (lab: Lab, command: string): PendingMessage[] =>
  lab.listMessages(command.split(' ').slice(1));

/** Runs the commands, and returns their parts. */
function runInParts(lab: Lab, commands: readonly string[]): Part[] {
  const parts: Part[] = [];
  const run = (command: string): void => {
    const effects = takesMessages(command) ? messagesOf(lab, command).map(contentOf) : [command];
    lab.run(command);
    parts.push({ command, effects });
  };
  for (const command of commands) {
    const messageCount = lab.listMessages().length;
    if (command === 'stabilize') while (lab.allows('deliver')) run('deliver');
    else if (command === 'wait') while (lab.listMessages().length === messageCount) run('tick');
    else run(command);
  }
  return parts;
}

/** Removes one occurrence of the item. Returns false if there is none. */
function takeOne(items: string[], item: string): boolean {
  const index = items.indexOf(item);
  if (index >= 0) items.splice(index, 1);
  return index >= 0;
}

/** Returns the command that has the missing effects of a part, if the lab allows one. */
function commandFor(lab: Lab, { command }: Part, missing: string[]): string | undefined {
  if (missing.length === 0) return undefined;
  if (!takesMessages(command)) return lab.allows(command) ? command : undefined;
  const messages = lab.listMessages().filter((it) => takeOne(missing, contentOf(it)));
  const ids = messages.map(({ id }) => id).join(' ');
  if (ids === '') return undefined;
  const scriptedIds = messagesOf(lab, command)
    .map(({ id }) => id)
    .join(' ');
  return ids === scriptedIds ? command : command.replace(/ .*|$/, ` ${ids}`);
}

/**
 * Timers are left out, because they depend on the order of the commands. So are messages to a member
 * that is down, which a student has no reason to deliver.
 */
function summarize({ members, messages, isRuleOn }: LabState): string {
  const states = members.map(({ isRunning, role, term, vote, commit, entries, progress }) =>
    isRunning ? { role, term, vote, commit, entries, progress } : { term, vote, entries },
  );
  const contents = messages
    .filter(({ to }) => members.some(({ name, isRunning }) => name === to && isRunning))
    .map(contentOf);
  const sides = members.map(({ isCutOff }) => isCutOff);
  return JSON.stringify([isRuleOn, sides, states, contents.sort()]);
}

/**
 * Returns the commands that lead to the result of the next step, or none if the student has reached
 * it. The student may have done any part of the step, in any order. Returns undefined if the rest
 * of the step leads elsewhere, after the last step, and before a step that rewinds.
 */
export function listRemainingCommands(position: Position): string[] | undefined {
  const next = position.experiment.steps[position.step];
  if (next === undefined || next.rewindsTo !== undefined) return undefined;
  const start = { ...position, commands: [] };
  const [scripted, lab] = [replay(start), replay(start)];
  const parts = runInParts(scripted, next.commands);
  const done = runInParts(lab, position.commands).flatMap(({ effects }) => effects);
  const result = summarize(scripted.state);
  const remaining: string[] = [];
  if (position.commands.length > 0 && summarize(lab.state) === result) return remaining;
  for (const part of parts) {
    const missing = part.effects.filter((effect) => !takeOne(done, effect));
    const command = commandFor(lab, part, missing);
    if (command === undefined) continue;
    lab.run(command);
    remaining.push(command);
  }
  return summarize(lab.state) === result ? remaining : undefined;
}
