import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packagePath } from '../../../apiserver/paths.ts';
import { onTestFinished } from '../cleanup.ts';

it('hides Helm and kustomize, and exits with 0 if TMPDIR has already been removed', () => {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const programs = mkdtempSync(join(directory, 'bin-'));
  for (const name of ['helm', 'kubectl', 'kustomize']) writeFileSync(join(programs, name), '');
  const script = `
    import { readdirSync, rmSync } from 'node:fs';
    import { hidePrograms } from "${pathToFileURL(packagePath('test/support/jest/hide-programs.mjs'))}";
    process.once('exit', () => rmSync(process.env.TMPDIR, { recursive: true }));
    hidePrograms();
    console.log(JSON.stringify([readdirSync(process.env.PATH), process.env.TEST_HELM]));`;

  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', script], {
    env: { PATH: programs, TMPDIR: mkdtempSync(join(directory, 'tmp-')) },
    encoding: 'utf8',
  });

  expect(JSON.parse(output)).toEqual([['kubectl'], join(programs, 'helm')]);
});
