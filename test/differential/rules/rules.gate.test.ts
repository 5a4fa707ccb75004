import { readRecordings } from './answers.ts';
import { replay } from './replay.ts';
import { readTopics, topicFiles } from './topics.ts';

describe.each(topicFiles)('the rules for %s', (file) => {
  const recordings = readRecordings(file);
  for (const topic of readTopics(file))
    it(`answer as kube-apiserver does for ${topic.title}`, async () => {
      expect(await replay(topic, recordings[topic.title])).toEqual([]);
    });
});
