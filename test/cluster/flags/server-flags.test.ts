// Checks that each server flag is used in a test, because a flag can be parsed and then ignored.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { flags } from '../../../cluster/flags/server-flags.ts';

const testDirectory = fileURLToPath(new URL('../..', import.meta.url));

it('every server flag appears in a test as --flag-name or as the option flagName', () => {
  const code = readdirSync(testDirectory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.startsWith('bench'))
    .map((name) => readFileSync(join(testDirectory, name), 'utf8'))
    .join('\n')
    .replace(/^\s*(\/\/|\/?\*).*$/gm, '');
  const used = new Set(code.match(/--[a-z][a-z\d-]*|\b\w+(?=:)/g));
  const optionOf = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());
  const unused = Object.keys(flags).filter(
    (name) => !used.has(`--${name}`) && !used.has(optionOf(name)),
  );
  expect(unused).toEqual([]);
});
