// Puts the tests' Helm and kubectl on PATH, where `try` looks for them.
import { symlinkSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { findProgram } from '../../support/programs/kubectl.ts';

/** Registers hooks for the whole test file. */
export function putProgramsOnPath(): void {
  let bin = '';
  beforeAll(async () => {
    bin = await mkdtemp(join(tmpdir(), 'frontdesk-bin-'));
    for (const name of ['helm', 'kubectl']) symlinkSync(await findProgram(name), join(bin, name));
    process.env['PATH'] = `${bin}${delimiter}${process.env['PATH']}`;
  });
  afterAll(() => rm(bin, { recursive: true }));
}
