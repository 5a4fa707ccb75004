// The sweep of docs/examples/operator, for its test and its benchmark.
import { join } from 'node:path';
import { build } from 'esbuild';
import { root } from './sweep.ts';

const example = join(root, 'docs/examples/operator');

/** Returns the arguments of the sweep. The operator is bundled, because each run starts it again. */
export async function exampleOperatorArguments(directory: string): Promise<string[]> {
  const outfile = join(directory, 'operator.mjs');
  await build({
    entryPoints: [join(example, 'main.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
  });
  return [
    ...['-f', join(example, 'config'), '--service-account', 'website-operator', '--parallel', '8'],
    ...['small', 'large'].flatMap((name) => ['--sample', join(example, `samples/${name}.yaml`)]),
    ...['--', process.execPath, outfile],
  ];
}
