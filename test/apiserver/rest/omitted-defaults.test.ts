import { expect, it } from '@jest/globals';
import { range } from '../patch/sizes.js';
import { openRest, withProperties, widget } from './open-rest.js';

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
