// Caches the clean runs, which are the runs without a fault that all others are compared with, so
// that --replay need not repeat them. Each entry is one file, which is named after a hash of the
// inputs and is valid for a day. A CI job may save the directory, so an entry holds only digests of
// the values of Secrets.
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { bundlePath } from '../../../apiserver/paths.js';
import { encodingsOf } from '../../../console/report/secret-forms.js';
import type { Clock } from '../../../runtime/clock.js';
import { findProgram } from '../../../runtime/programs.js';
import { dayMs } from '../../../runtime/time-units.js';
import { fallBackOnError } from '../../command.js';
import type { Baseline } from '../compare/baseline.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import type { Inputs } from '../run/settings.js';
import { secretTextsOf } from '../normalize/secret-data.js';

const maxEntries = 10;
/** A shell changes these between two commands. */
const volatileVariables = ['_', 'OLDPWD', 'SHLVL'];

/**
 * Returns the name of the entry: a hash of the inputs, the environment and the files that the
 * command names. It does not cover what those files import.
 */
function entryNameOf(settings: Inputs): string {
  const files = listInputPaths(settings).map(fingerprintOf);
  const env = Object.entries(process.env).filter(([name]) => !volatileVariables.includes(name));
  const inputs = { ...settings, directory: process.cwd(), files, env: env.sort() };
  const text = JSON.stringify(inputs, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  return createHash('sha256').update(text).digest('hex');
}

/** Returns everything that may be the path of a file on which the runs depend. */
function listInputPaths({ command, pod, podBehaviorFile = '' }: Inputs): string[] {
  const program = findProgram(command[0] ?? '') ?? '';
  // Each build of frontdesk writes this file, so another build uses other entries.
  const buildMarker = bundlePath('commit.txt');
  const volumeFiles = Object.values(pod?.volumeContents ?? {}).flatMap((directory) => {
    const names = fs.readdirSync(directory, { recursive: true, encoding: 'utf8' });
    return names.map((name) => join(directory, name));
  });
  // Any part of an argument may name a file, as in `--config=app.yaml` or `sh -c "node main.js"`.
  const words = command.flatMap((word) => [word, ...word.split(/[\s=]+/)]);
  return [program, podBehaviorFile, buildMarker, ...volumeFiles, ...words];
}

/** Returns a file's size and modification time, or an empty list if the path is not a file. */
function fingerprintOf(path: string): number[] {
  return fallBackOnError([], () => {
    const stats = fs.statSync(path);
    return stats.isFile() ? [stats.size, stats.mtimeMs] : [];
  });
}

/** A shorter value would occur in other text by chance. */
const minSecretLength = 6;

const isPublicCertificate = (text: string): boolean =>
  text.startsWith('-----BEGIN CERTIFICATE') && !text.includes('PRIVATE KEY');

/** Returns the confidential values of all Secrets, each in its common encodings, such as base64. */
function findSecretValues({ runs }: Baseline): string[] {
  const objects = runs.flat().flatMap(({ snapshot }) => snapshot.histories.map((it) => it.latest));
  // A value that only repeats the name or the namespace of an object is not confidential.
  const names = new Set(objects.flatMap(({ metadata }) => [metadata.namespace, metadata.name]));
  return [...new Set(objects.flatMap(secretTextsOf))]
    .filter((text) => text.trim().length >= minSecretLength && !names.has(text.trim()))
    .filter((text) => !isPublicCertificate(text))
    .map((text) => Buffer.from(text, 'latin1'))
    .flatMap((bytes) => [bytes.toString('base64'), ...encodingsOf(bytes.toString('utf8').trim())]);
}

/** Whether a string at any depth of `data` contains one of the texts. */
function containsAny(data: unknown, texts: readonly string[]): boolean {
  if (typeof data === 'string') return texts.some((text) => data.includes(text));
  if (typeof data !== 'object' || data === null) return false;
  const members: unknown[] = data instanceof Map ? [...data] : Object.values(data);
  return members.some((member) => containsAny(member, texts));
}

/** The cache only saves time, so a failure to read or write it is not an error. */
export class CleanRunCache {
  readonly #directory: string;
  readonly #path: string;
  readonly #clock: Clock;

  constructor(directory: string, settings: Inputs, clock: Clock) {
    this.#clock = clock;
    this.#directory = directory;
    this.#path = join(directory, entryNameOf(settings));
  }

  /** Returns the checkpoints of each clean run, or undefined if there is no valid entry. */
  read(): Checkpoint[][] | undefined {
    return fallBackOnError(undefined, () => {
      if (this.#isExpired(this.#path)) return undefined;
      // Safe because the same build has written the entry.
      return deserialize(fs.readFileSync(this.#path)) as Checkpoint[][];
    });
  }

  /** Writes nothing if the value of a Secret also occurs elsewhere, as in the controller's log. */
  write(baseline: Baseline): void {
    const runs = baseline.runsWithDigests();
    if (containsAny(runs, findSecretValues(baseline))) return;
    fallBackOnError(undefined, () => {
      fs.mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      const temporary = join(this.#directory, randomUUID());
      fs.writeFileSync(temporary, serialize(runs), { mode: 0o600 });
      fs.renameSync(temporary, this.#path);
      this.#removeOldEntries();
    });
  }

  #removeOldEntries(): void {
    const paths = fs.readdirSync(this.#directory).map((name) => join(this.#directory, name));
    const newestFirst = paths.toSorted((a, b) => fs.statSync(b).mtimeMs - fs.statSync(a).mtimeMs);
    for (const [index, path] of newestFirst.entries())
      if (index >= maxEntries || this.#isExpired(path)) fs.rmSync(path);
  }

  #isExpired(path: string): boolean {
    return this.#clock.now() - fs.statSync(path).mtimeMs > dayMs;
  }
}
