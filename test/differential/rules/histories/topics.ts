// The topics that are histories of requests, by the file of their recording. ../../README.md
// describes their fields.
import { scriptTopics } from '../../../apiserver/rest/scripts/topics.ts';
import { auditTopics } from './topics/audit.ts';
import { builtInPluginTopics } from './topics/built-in-plugins.ts';
import { controllerTopics } from './topics/controllers.ts';
import { certificateTopics } from './topics/certificates.ts';
import { diagnosticsTopic } from './topics/diagnostics.ts';
import { flowControlTopics } from './topics/flow-control.ts';
import { frontProxyTopics } from './topics/front-proxy.ts';
import { initialObjectsTopic } from './topics/initial-objects.ts';
import { matchingTopics } from './topics/matching.ts';
import { nodeTopics } from './topics/nodes.ts';
import { raceTopics } from './topics/races.ts';
import { roleTopics } from './topics/roles.ts';
import { sharedCountersTopic } from './topics/shared-counters.ts';
import { signingRequestTopic } from './topics/signing-requests.ts';
import { sweepTopics } from './topics/sweeps.ts';
import { tokenTopics } from './topics/tokens.ts';
import { writeTopics } from './topics/writes.ts';

export const historiesByFile = {
  'admission-sweeps': sweepTopics,
  'admission-matching': matchingTopics,
  'admission-plugins': builtInPluginTopics,
  audit: auditTopics,
  authentication: [...certificateTopics, ...frontProxyTopics, signingRequestTopic],
  access: [...roleTopics, ...nodeTopics, ...tokenTopics, diagnosticsTopic],
  writes: [...writeTopics, initialObjectsTopic, sharedCountersTopic],
  races: raceTopics,
  'flow-control': flowControlTopics,
  controllers: controllerTopics,
  scripts: scriptTopics,
};

export const histories = Object.entries(historiesByFile).flatMap(([file, topics]) =>
  topics.map((topic) => ({ file, ...topic })),
);
