// Writes the files that a topic's flags name, such as an audit policy, before its server starts.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Random } from '../../../store-simulation/random.ts';

/** Wraps a function that runs a topic, and passes it a topic whose flags include the files. */
export const withFlagFiles =
  (observe) =>
  async (topic, options = {}) => {
    if (topic.files === undefined) return observe(topic, options);
    const contents = topic.files(new Random(options.seed ?? 1), options.rounds ?? topic.rounds);
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-history-'));
    try {
      const paths = {};
      for (const [flag, content] of Object.entries(contents)) {
        paths[flag] = join(directory, flag);
        await writeFile(paths[flag], content);
      }
      const changes = {
        realFlags: { ...topic.realFlags, ...paths },
        ourFlags: { ...topic.ourFlags, ...paths },
        run: (session, random, rounds) => topic.run(session, random, rounds, paths),
      };
      return await observe({ ...topic, ...changes }, options);
    } finally {
      await rm(directory, { recursive: true });
    }
  };
