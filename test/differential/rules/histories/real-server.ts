// Runs a history on a new kube-apiserver. A replay does not load this file, which starts programs.
import assert from 'node:assert/strict';
import { withRealServer } from '../../fields/servers.js';
import { withFlagFiles } from './flag-files.js';
import { sharedFlags } from './servers.js';
import { observeHistory } from './session.js';

export const observeRealServer = withFlagFiles(observe);

async function observe(topic, options) {
  // With its watch cache, kube-apiserver may first run admission on a stale object.
  const flags = { ...sharedFlags, 'watch-cache': false, ...topic.realFlags };
  let cases;
  await withRealServer(async (api, release) => {
    assert.equal(release, '1.34');
    cases = await observeHistory(topic, api, options);
  }, flags);
  return cases;
}
