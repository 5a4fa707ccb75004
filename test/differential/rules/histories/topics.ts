// The topics that are histories of requests, by the file of their recording. ../../README.md
// describes their fields.
import { builtInPluginTopics } from './topics/built-in-plugins.js';
import { matchingTopics } from './topics/matching.js';
import { sweepTopics } from './topics/sweeps.js';

export const historiesByFile = {
  'admission-sweeps': sweepTopics,
  'admission-matching': matchingTopics,
  'admission-plugins': builtInPluginTopics,
};

export const histories = Object.entries(historiesByFile).flatMap(([file, topics]) =>
  topics.map((topic) => ({ file, ...topic })),
);
