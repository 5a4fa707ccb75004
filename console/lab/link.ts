// A position as a URL fragment: `#lab=figure-8&step=7&sum=1x2y&commands=drop+m52.crash+1`.
import { experiments } from './experiments/experiments.ts';
import { ImpossibleCommand, maxCommands, replay, type Position } from './position.ts';

type ParsedLink =
  | { readonly type: 'valid'; readonly position: Position }
  | { readonly type: 'invalid'; readonly reason: string };

/** A list of commands that a chat program has cut short is often still valid. */
function checksumOf(text: string): string {
  let sum = 0;
  for (let i = 0; i < text.length; i++) sum = (sum * 31 + text.charCodeAt(i)) >>> 0;
  return sum.toString(36);
}

export function formatLink({ experiment, step, commands }: Position): string {
  const query = new URLSearchParams({ lab: experiment.name });
  if (step > 0) query.set('step', String(step));
  if (commands.length > 0) {
    query.set('sum', checksumOf(commands.join('.')));
    query.set('commands', commands.join('.'));
  }
  return `#${query.toString()}`;
}

const invalid = (reason: string): ParsedLink => ({ type: 'invalid', reason });

export function parseLink(fragment: string): ParsedLink {
  const query = new URLSearchParams(fragment.slice(1));
  const experiment = experiments.find(({ name }) => name === query.get('lab'));
  if (experiment === undefined) return invalid('it names no experiment of this lab');
  const step = query.get('step') ?? '0';
  if (!/^\d+$/.test(step) || Number(step) > experiment.steps.length)
    return invalid('its experiment has no such step');
  const text = query.get('commands') ?? '';
  const commands = text === '' ? [] : text.split('.', maxCommands + 1);
  if (commands.length > maxCommands) return invalid(`it has more than ${maxCommands} commands`);
  if ((query.get('sum') ?? checksumOf('')) !== checksumOf(text))
    return invalid('it was cut short or changed');
  const position = { experiment, step: Number(step), commands };
  try {
    replay(position);
  } catch (error) {
    if (!(error instanceof ImpossibleCommand)) throw error;
    return invalid('it has a command that this version of the lab cannot run');
  }
  return { type: 'valid', position };
}
