import { configMap } from '../../../support/objects/objects.ts';
import { openRest, withProperties, widget } from '../open-rest.ts';

it('an apply patches an object that is created while it runs', async () => {
  const rest = await openRest();
  rest.interrupt(() => rest.send('create configmaps', configMap('a', { a: 'a' })));
  expect(
    (await rest.send('apply configmaps/a?fieldManager=m', configMap('a', { b: 'b' }))).data,
  ).toEqual({ a: 'a', b: 'b' });
});

it.each([
  ['Ignore', /^ok/, 0],
  ['Warn', /^ok/, 2],
  ['Strict', /^400 ConfigMap in version "v1" .* strict decoding error: .*a".*, .*b"/, 0],
])(
  'an apply with duplicate keys follows the field validation %s',
  async (validation, outcome, warningCount) => {
    const rest = await openRest();
    const line = `apply configmaps/a?fieldManager=m&fieldValidation=${validation}`;
    const head = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n';
    expect(await rest.outcome(line, head)).toBe('ok');
    expect(await rest.outcome(line, `${head}data:\n  a: a\n  a: b\n  b: a\n  b: b\n`)).toMatch(
      outcome,
    );
    expect(rest.warnings).toHaveLength(warningCount);
  },
);

it('an apply keeps a null for validation, and reports invalid YAML', async () => {
  const rest = await openRest();
  rest.serveWidgets([withProperties({ a: { type: 'string' } })]);
  const apply = (...request) => rest.outcome('apply widgets/a?fieldManager=m', ...request);
  expect(await apply(widget({ a: null }))).toMatch(/^422/);
  expect(await apply('a: [')).toMatch(/^400 error decoding YAML: error converting YAML to JSON: ./);
  expect(
    await apply('a: b'.padEnd(70_000), { valueBytes: 0, signal: AbortSignal.abort() }),
  ).not.toMatch(/^(400|ok)/);
});

it.each([
  [{ managedFields: [{}] }, '400 metadata.managedFields must be nil'],
  [{ name: 'b' }, '400 the name of the object (b) does not match the name on the URL (a)'],
])(
  'an apply with the metadata %j is rejected before the object is read',
  async (metadata, outcome) => {
    const rest = await openRest();
    expect(
      await rest.outcome('apply nodes/a/status?fieldManager=m', {
        apiVersion: 'v1',
        kind: 'Node',
        metadata,
      }),
    ).toBe(outcome);
  },
);

it('an apply conflicts with the fields of an untracked custom resource', async () => {
  const rest = await openRest();
  rest.serveWidgets();
  await rest.send('create widgets', widget());
  await rest.send('merge widgets/a', { a: 1 });
  expect(await rest.outcome('apply widgets/a?fieldManager=m', widget({ a: 2 }))).toMatch(
    /^409 .*before-first-apply/,
  );
});
