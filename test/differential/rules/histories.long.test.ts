import { expect, it } from '@jest/globals';
import { replayHistory } from './histories/replay.js';
import { histories } from './histories/topics.js';

for (const topic of histories)
  it(`the server answers as kube-apiserver does for ${topic.title}`, async () => {
    expect(await replayHistory(topic)).toEqual([]);
  }, 600_000);
