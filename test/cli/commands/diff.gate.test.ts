// The cases of a client-side diff in which kubectl's output has the last-applied annotation.
import { useCli } from '../in-process.ts';

const cli = useCli();
const configMap = (data: object) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a' },
  data,
});

async function changedLines(manifest: object) {
  const { code, stdout } = await cli.run('diff', '-f', await cli.write('new.yaml', manifest));
  return { code, lines: stdout.match(/^[-+] .*/gm) ?? [] };
}

it.each([[[]], [['--server-side']]])(
  'shows a changed and a removed field after apply %j, and stores nothing',
  async (flags) => {
    await cli.apply(configMap({ a: 'old', b: 'old' }), ...flags);
    expect(await changedLines(configMap({ a: 'new' }))).toEqual({
      code: 1,
      lines: ['-  a: old', '-  b: old', '+  a: new'],
    });
    expect(await changedLines(configMap({ a: 'old', b: 'old' }))).toEqual({ code: 0, lines: [] });
  },
);

it('finds no difference if only the annotation would raise the generation', async () => {
  await cli.run('create', 'deployment', 'web', '--image=nginx');
  const manifest = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' } };
  expect(await changedLines({ ...manifest, spec: { replicas: 1 } })).toEqual({
    code: 0,
    lines: [],
  });
  expect((await changedLines({ ...manifest, spec: { replicas: 2 } })).lines).toContain(
    '+  replicas: 2',
  );
});
