import { readFileSync } from 'node:fs';
import { formatLink, parseLink } from '../../../console/lab/link.ts';
import { maxCommands, replay } from '../../../console/lab/position.ts';
import { playAtRandom, positionAt } from './positions.ts';

it.each([1, 2, 3])('a link restores the members and messages of random list %i', (seed) => {
  const { lab, position } = playAtRandom(seed, { length: maxCommands, switchesRule: true });
  expect(parseLink(formatLink(position))).toEqual({ type: 'valid', position });
  const restored = replay(position);
  expect(restored.listMembers()).toEqual(lab.listMembers());
  expect(restored.listMessages()).toEqual(lab.listMessages());
});

// Release 0.10.0 made these links, and showed these states for them.
const releasedLinks = new URL('links-0.10.0.json', import.meta.url);

it('each link of release 0.10.0 opens the state that it opened there', () => {
  const states: Record<string, string[]> = JSON.parse(readFileSync(releasedLinks, 'utf8'));
  for (const [link, state] of Object.entries(states)) {
    const parsed = parseLink(link);
    const lab = parsed.type === 'valid' ? replay(parsed.position) : undefined;
    const members = lab?.listMembers().map((it) => {
      const log = it.entries.map(({ term }) => term).join();
      return `${it.isRunning ? it.role : 'down'} term ${it.term} timer ${it.ticksUntilTimeout} commit ${it.commit} log ${log}`;
    });
    const messages = lab?.listMessages().map((it) => `${it.id} ${it.message.type} to ${it.to}`);
    expect([link, members, messages?.join()]).toEqual([link, state.slice(0, -1), state.at(-1)]);
  }
});

const linkWith = (...commands: string[]): string => formatLink(positionAt('3', 0, ...commands));
const invalid = (reason: string) => ({ type: 'invalid', reason: expect.stringContaining(reason) });

it.each([
  ['no experiment', '#lab=constructor'],
  ['no experiment', '#lab=%E0%A4%A'],
  ['no such step', '#lab=figure-8&step=15'],
  ['no such step', '#lab=figure-8&step=-1'],
  ['changed', linkWith('timeout 1').replace('timeout+1', 'timeout+2')],
  ['more than 1000 commands', linkWith(...Array(maxCommands + 1).fill('wait'))],
])('parseLink reports "%s" for a damaged link', (reason, link) => {
  expect(parseLink(link)).toEqual(invalid(reason));
});

it.each([
  'timeout 4',
  'separate 4',
  'rejoin 1',
  'heal',
  'write 1',
  'restart 1',
  'deliver m1',
  'tick 1 999999999',
  'hold 1',
  '<b>',
])('parseLink rejects the command %s in a new cluster of three', (command) => {
  expect(parseLink(linkWith(command))).toEqual(invalid('cannot run'));
});

it('parseLink rejects a link that is cut anywhere in its commands', () => {
  const link = linkWith('timeout 1', 'deliver m1', 'deliver');
  for (let end = link.indexOf('commands'); end < link.length; end++)
    expect(parseLink(link.slice(0, end))).toEqual(invalid('cut short'));
});
