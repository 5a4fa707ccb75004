// All cases, in the order of the report.
import type { Case } from '../case.ts';
import { accessControlCases } from './access-control.ts';
import { clientCommands } from './client-commands.ts';
import { controllers } from './controllers.ts';
import { envtest } from './envtest.ts';
import { etcdRpcCases } from './etcd-rpcs.ts';
import { fanOut } from './fan-out.ts';
import { growthCases } from './growth.ts';
import { blame, resumingWatchers } from './history.ts';
import { informer } from './informer.ts';
import { largeClusterCases } from './large-cluster.ts';
import { listScaling, listShapes, reconnect } from './lists-and-watches.ts';
import { lsp } from './lsp.ts';
import { cold, crdMemory, firstPods, memory, start } from './new-server.ts';
import { operator } from './operator.ts';
import { firstCluster, tryObjects, tryPhases } from './new-process.ts';
import { list, watch } from './reads.ts';
import { realObjects } from './real-objects.ts';
import { replicatedCases } from './replicated.ts';
import { etcdCases, requestCases } from './requests.ts';
import { largeSimulation, orderedRollout, simulation, simulationScaling } from './simulation.ts';
import { storeCommandCases } from './store-commands.ts';
import { testController } from './test-controller.ts';
import { tryRepositoryCases } from './try-repository.ts';
import { validateCases } from './validate.ts';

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
