import { fileURLToPath } from 'node:url';
import { build, stop } from 'esbuild';
import { nodeStandIns } from '../../scripts/node-stand-ins.mjs';

const repository = new URL('../../', import.meta.url);

/** Bundles a module of the controllers as if it had this content. */
const bundle = (contents: string) =>
  build({
    absWorkingDir: fileURLToPath(repository),
    entryPoints: ['controllers/registry.ts'],
    bundle: true,
    write: false,
    logLevel: 'silent',
    plugins: [
      nodeStandIns,
      {
        name: 'contents',
        setup: ({ onLoad }) => onLoad({ filter: /registry\.ts$/ }, () => ({ contents })),
      },
    ],
  });

afterAll(stop);

describe("the playground's build", () => {
  it.each([
    ["import 'node:dgram';", 'controllers/registry.ts imports node:dgram'],
    ["import { readFileSync } from 'node:fs'; readFileSync();", 'registry.ts imports node:fs'],
    ["void import('lmdb');", 'controllers/registry.ts imports lmdb'],
    ["import { Script } from 'node:vm'; new Script();", /controllers\/registry\.ts.*"Script"/],
  ])('fails and names the importer of %s', async (contents, message) => {
    await expect(bundle(contents)).rejects.toThrow(message);
  });

  it('takes a module that has a stand-in from playground/node', async () => {
    const { outputFiles } = await bundle(
      "import { setImmediate } from 'node:timers'; setImmediate();",
    );
    expect(outputFiles[0].text).toContain('new MessageChannel()');
  });
});
