// Runs `frontdesk try` in the test's process, and returns its JSON report.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from '../../support/cleanup.ts';
import { runCli } from '../../cli/in-process.ts';

export const fixture = (path: string): string => fileURLToPath(new URL(`${path}`, import.meta.url));

/** Writes each list of objects as one file, and returns the directory. */
export function writeFiles(files: Record<string, object[]>): string {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-try-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, objects] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), objects.map((it) => JSON.stringify(it)).join('\n---\n'));
  }
  return directory;
}

export const write = (...objects): string => join(writeFiles({ 'app.yaml': objects }), 'app.yaml');

/** `lines` has each finding as `rule Kind/name: message`. */
export async function runTry(...args: string[]) {
  const { code, stdout, stderr } = await runCli(['try', '-o', 'json', ...args]);
  const report = JSON.parse(stdout);
  const lines = report.findings.map(
    ({ rule, object, message }) =>
      `${rule}${object ? ` ${object.kind}/${object.name}` : ''}: ${message}`,
  );
  return { ...report, code, stderr, lines };
}
