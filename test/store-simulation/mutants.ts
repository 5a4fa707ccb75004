// Deliberately broken variants of the store, which show that the simulation detects the bugs it
// targets (see README.md). Each patches a method in the test process only; none is shipped.
import type { Mutant } from './mutants/patch.js';
import { raftMutants } from './mutants/raft-mutants.js';
import { repairMutants } from './mutants/repair-mutants.js';
import { serviceMutants } from './mutants/service-mutants.js';
import { storageMutants } from './mutants/storage-mutants.js';

export const mutants: readonly Mutant[] = [
  ...storageMutants,
  ...raftMutants,
  ...serviceMutants,
  ...repairMutants,
];
