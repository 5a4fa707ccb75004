import { describe, expect, it } from '@jest/globals';
import { readRecordings } from './answers.js';
import { replay } from './replay.js';
import { readTopics, topicFiles } from './topics.js';

describe.each(topicFiles)('the rules for %s', (file) => {
  const recordings = readRecordings(file);
  for (const topic of readTopics(file))
    it(`answer as kube-apiserver does for ${topic.title}`, async () => {
      expect(await replay(topic, recordings[topic.title])).toEqual([]);
    });
});
