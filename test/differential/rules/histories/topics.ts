// The topics that are histories of requests, by the file of their recording. ../../README.md
// describes their fields.
import { scriptTopics } from '../../../apiserver/rest/scripts/topics.js';
import { auditTopics } from './topics/audit.js';
import { builtInPluginTopics } from './topics/built-in-plugins.js';
import { controllerTopics } from './topics/controllers.js';
import { certificateTopics } from './topics/certificates.js';
import { flowControlTopics } from './topics/flow-control.js';
import { frontProxyTopics } from './topics/front-proxy.js';
import { initialObjectsTopic } from './topics/initial-objects.js';
import { matchingTopics } from './topics/matching.js';
import { nodeTopics } from './topics/nodes.js';
import { raceTopics } from './topics/races.js';
import { roleTopics } from './topics/roles.js';
import { sharedCountersTopic } from './topics/shared-counters.js';
import { signingRequestTopic } from './topics/signing-requests.js';
import { sweepTopics } from './topics/sweeps.js';
import { tokenTopics } from './topics/tokens.js';
import { writeTopics } from './topics/writes.js';

export const historiesByFile = {
  'admission-sweeps': sweepTopics,
  'admission-matching': matchingTopics,
  'admission-plugins': builtInPluginTopics,
  audit: auditTopics,
  authentication: [...certificateTopics, ...frontProxyTopics, signingRequestTopic],
  access: [...roleTopics, ...nodeTopics, ...tokenTopics],
  writes: [...writeTopics, initialObjectsTopic, sharedCountersTopic],
  races: raceTopics,
  'flow-control': flowControlTopics,
  controllers: controllerTopics,
  scripts: scriptTopics,
};

export const histories = Object.entries(historiesByFile).flatMap(([file, topics]) =>
  topics.map((topic) => ({ file, ...topic })),
);
