import { setImmediate } from 'node:timers/promises';
import { warnOfOmittedDefaults } from '../../../apiserver/rest/omitted-defaults.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { range } from '../patch/sizes.ts';
import { openRest, withProperties, widget } from './open-rest.ts';

it('a read warns once if it omits large defaults', async () => {
  const rest = await openRest();
  rest.serveWidgets();
  for (const name of ['a', 'b', 'c'])
    await rest.send(
      'create widgets',
      widget({ metadata: { name }, list: range(name === 'a' ? 0 : 200).map(() => ({})) }),
    );
  const items = {
    type: 'object',
    properties: { text: { type: 'string', default: 'x'.repeat(5000) } },
  };
  rest.deps.resources.remove('example.com', 'widgets');
  rest.serveWidgets([withProperties({ list: { type: 'array', items } })]);
  const warning = expect.stringMatching(
    /^the response omits defaults.*send the object an empty merge patch/,
  );
  for (const [line, warnings] of [
    ['get widgets/a', []],
    ['get widgets/b', [warning]],
    ['list widgets', [warning]],
  ]) {
    await rest.send(line);
    expect(rest.warnings.splice(0)).toEqual(warnings);
  }
});

it('an entry waits for the scheduler only if its bytes are not computed yet', async () => {
  const events = [];
  const admit = jest
    .spyOn(scheduler, 'admit')
    .mockImplementation(() => setImmediate().then(() => events.push('waited')));
  const bytes = Buffer.from('{}');
  const get = () => events.push('read') && bytes;
  const entries = [{ computedBytes: bytes }, {}].map((it) =>
    Object.defineProperty(it, 'bytes', { get }),
  );
  await warnOfOmittedDefaults({}, { type: 'list', page: { entries } });
  admit.mockRestore();
  expect(events).toEqual(['read', 'waited', 'read']);
});
