// Deliberately broken variants of the store, which show that the simulation detects the bugs it
// targets (see README.md). Each patches a method in the test process only; none is shipped.
import type { Mutant } from './mutants/patch.ts';
import { raftMutants } from './mutants/raft-mutants.ts';
import { repairMutants } from './mutants/repair-mutants.ts';
import { serviceMutants } from './mutants/service-mutants.ts';
import { storageMutants } from './mutants/storage-mutants.ts';

export const mutants: readonly Mutant[] = [
  ...storageMutants,
  ...raftMutants,
  ...serviceMutants,
  ...repairMutants,
];
