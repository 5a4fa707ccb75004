// A temporary git repository that is the working directory of a test.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from '../../../support/cleanup.ts';

export type Files = Record<string, string | Buffer | object>;

/** An object is written as JSON. */
export function writeFiles(files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    const isRaw = typeof content === 'string' || Buffer.isBuffer(content);
    writeFileSync(path, isRaw ? content : JSON.stringify(content));
  }
}

const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgSign=false'];

export const git = (...args: string[]): string =>
  execFileSync('git', [...settings.flatMap((it) => ['-c', it]), ...args], {
    encoding: 'utf8',
    stdio: 'pipe',
  });

export function commit(files: Files = {}): void {
  writeFiles(files);
  git('add', '--all');
  git('commit', '--quiet', '--allow-empty', '--message=change');
}

/** Commits the files to `main`, and switches to a new branch. The parent directory is temporary too. */
export function enterRepository(files: Files = {}): void {
  const parent = realpathSync(mkdtempSync(join(tmpdir(), 'frontdesk-repository-')));
  const previous = process.cwd();
  onTestFinished(() => {
    process.chdir(previous);
    rmSync(parent, { recursive: true });
  });
  mkdirSync(join(parent, 'repository'));
  process.chdir(join(parent, 'repository'));
  git('init', '--quiet', '--initial-branch=main');
  commit(files);
  git('switch', '--quiet', '--create', 'change');
}

export const configMap = (name: string, data: object = {}, fields: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
  ...fields,
});

/** A chart whose ConfigMap has the name of the value `name`. */
export const chart = (directory: string, fields: object = {}): Files => ({
  [`${directory}/Chart.yaml`]: {
    apiVersion: 'v2',
    name: directory.split('/').at(-1),
    version: '1.0.0',
    ...fields,
  },
  [`${directory}/values.yaml`]: { name: 'default' },
  [`${directory}/templates/all.yaml`]: configMap('{{ .Values.name }}'),
});
