// Runs every transcript and compares its output. UPDATE=1 rewrites the expected output; review the
// diff afterwards. transcript.ts documents the commands.

import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { runTranscript } from './transcript.ts';

// The build does not copy the transcripts, so read them from the source tree.
const dir = new URL('transcripts/', import.meta.url);

describe('Raft transcripts', () => {
  const names = readdirSync(dir).filter((name) => name.endsWith('.txt'));
  it.each(names)('%s', (name) => {
    const file = new URL(name, dir);
    const text = readFileSync(file, 'utf8');
    const actual = runTranscript(text);
    if (process.env['UPDATE'] === '1') writeFileSync(file, actual);
    else expect(actual).toBe(text);
  });

  it('are found in the source tree', () => {
    expect(names.length).toBeGreaterThanOrEqual(15);
  });
});
