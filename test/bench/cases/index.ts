// All cases, in the order of the report.
import type { Case } from '../case.js';
import { accessControlCases } from './access-control.js';
import { clientCommands } from './client-commands.js';
import { controllers } from './controllers.js';
import { envtest } from './envtest.js';
import { etcdRpcCases } from './etcd-rpcs.js';
import { fanOut } from './fan-out.js';
import { growthCases } from './growth.js';
import { blame, resumingWatchers } from './history.js';
import { informer } from './informer.js';
import { largeClusterCases } from './large-cluster.js';
import { listScaling, listShapes, reconnect } from './lists-and-watches.js';
import { lsp } from './lsp.js';
import { cold, crdMemory, firstPods, memory, start } from './new-server.js';
import { operator } from './operator.js';
import { firstCluster, tryObjects, tryPhases } from './new-process.js';
import { list, watch } from './reads.js';
import { realObjects } from './real-objects.js';
import { replicatedCases } from './replicated.js';
import { etcdCases, requestCases } from './requests.js';
import { largeSimulation, orderedRollout, simulation, simulationScaling } from './simulation.js';
import { storeCommandCases } from './store-commands.js';
import { testController } from './test-controller.js';
import { tryRepositoryCases } from './try-repository.js';
import { validateCases } from './validate.js';

export const cases: readonly Case[] = [
  clientCommands,
  firstCluster,
  tryObjects,
  tryPhases,
  ...tryRepositoryCases,
  ...validateCases,
  lsp,
  firstPods,
  ...requestCases,
  ...etcdCases,
  ...replicatedCases,
  list,
  watch,
  realObjects,
  listShapes,
  listScaling,
  fanOut,
  reconnect,
  resumingWatchers,
  blame,
  ...growthCases,
  ...etcdRpcCases,
  ...storeCommandCases,
  ...largeClusterCases,
  informer,
  operator,
  envtest,
  controllers,
  simulation,
  simulationScaling,
  orderedRollout,
  largeSimulation,
  testController,
  cold,
  start,
  memory,
  crdMemory,
  ...accessControlCases,
];
