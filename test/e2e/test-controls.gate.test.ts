import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../support/cleanup.ts';
import { objects, widgets } from '../support/servers/cluster-in-process.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';

async function saved(name: string, text: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, name), text);
  return join(directory, name);
}

describe('frontdesk serve with test controls', () => {
  it('restores --crds, --objects and the rules of flags at a reset', async () => {
    const rules =
      '\ufefffaults:\r\n- match: {verb: delete}\r\n  times: 1\r\n  action: {type: error, code: 503}';
    const server = await ServerProcess.start([
      ...['--in-memory', '--enable-test-controls', '--watch-lag', '200ms'],
      ...['--crds', await saved('crd.json', JSON.stringify(widgets))],
      ...['--objects', await saved('objects.yaml', objects)],
      ...['--test-rules-file', await saved('rules.yaml', rules)],
    ]);
    onTestFinished(() => server.stop());
    const widget = '/apis/example.com/v1/namespaces/team/widgets/small';
    for (let round = 0; round < 2; round++) {
      expect((await server.api.delete(widget)).code).toBe(503);
      expect((await server.api.delete(widget)).code).toBe(200);
      await server.api.post('/test-controls/v1/reset', {});
    }
    expect((await server.api.get('/test-controls/v1/faults')).json['items']).toMatchObject([
      { rule: { action: { type: 'watch-lag', ms: 200 } } },
      { rule: { times: 1 }, count: 0 },
    ]);
  });

  it('refuses FRONTDESK_WATCH_LAG without --enable-test-controls', async () => {
    const env = { ...process.env, FRONTDESK_WATCH_LAG: '200ms' };
    expect(await runCommand(['serve'], env)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('(FRONTDESK_WATCH_LAG) requires --enable-test-controls'),
    });
  });

  it.each([
    ['--test-rules-file', 'faults: [{action: {type: delay}}]', 'faults[0]: action.ms is required'],
    ['--crds', objects, '--crds: no CustomResourceDefinition in'],
  ])('names the mistake in the file of %s', async (flag, text, message) => {
    const file = await saved('input.yaml', text);
    const args = ['--enable-test-controls', `--data-dir=${join(file, '..')}`, flag, file];
    expect(await runCommand(['serve', '--in-memory', '--secure-port=0', ...args])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });
});
