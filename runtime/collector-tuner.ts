// Adapts V8's garbage collector to a large heap, such as that of 5,000 Nodes. By default, full
// collections of such a heap are frequent, and each delays requests for longer than an election
// timeout.

// A small heap is marked quickly, and slow growth would only cost it CPU time. Its garbage can pass
// the first size, so the defaults return once a collection has brought it below the second.
const largeAboveBytes = 192 * 2 ** 20;
const smallBelowBytes = 144 * 2 ** 20;
/**
 * At 5,000 Nodes, this gives a collection about once a minute. After 100 seconds without one, V8
 * starts a collection that also returns memory, and whose pause is twice as long.
 */
const growthPercent = 30;

interface CollectorTunerDeps {
  readonly setFlagsFromString: (flag: string) => void;
  readonly lowerV8ThreadPriority: () => void;
}

interface Tuning {
  /** The versions of V8 on which the flags are known to be safe to change in a running process. */
  readonly versions: RegExp;
  /** The tuning is left out if the operator has set a flag that matches. */
  readonly flagNames: RegExp;
  readonly largeHeapFlags: readonly string[];
  readonly defaultFlags: readonly string[];
}

const tunings: readonly Tuning[] = [
  // Every 64 MB of new buffers and TLS connections start a full collection. From Node.js 24 on,
  // such memory can instead count toward the heap's own limit. That limit must then grow slowly, or
  // the garbage would reach the size of all cached objects.
  {
    versions: /^1[34]\./,
    flagNames: /heap.growing.percent|external.memory.accounted/,
    largeHeapFlags: [
      '--external-memory-accounted-in-global-limit',
      `--heap-growing-percent=${growthPercent}`,
    ],
    defaultFlags: ['--no-external-memory-accounted-in-global-limit', '--heap-growing-percent=0'],
  },
  // V8 plans to mark any heap in 500 ms, and the main thread does little else while marking is
  // behind that plan (IncrementalMarkingSchedule). With this flag, the plan ignores the clock, so
  // the main thread marks in proportion to what it allocates, and V8's threads do the rest.
  //
  // Node.js 24 and 26 apply only the flag itself after their start. Node.js 22 also applies the
  // flags that it implies, which turn off those threads and crash it. Check that before you add a
  // version.
  {
    versions: /^1[34]\.6\./,
    flagNames: /predictable/,
    largeHeapFlags: ['--predictable'],
    defaultFlags: ['--no-predictable'],
  },
  // Node.js 20 follows that plan in a separate marking task. Without the task, the main thread still
  // marks, but in shorter steps.
  {
    versions: /^11\.3\./,
    flagNames: /incremental.marking.task/,
    largeHeapFlags: ['--no-incremental-marking-task'],
    defaultFlags: ['--incremental-marking-task'],
  },
];

export class CollectorTuner {
  readonly #deps: CollectorTunerDeps;
  readonly #tunings: readonly Tuning[];
  #isLarge = false;

  /** @param nodeFlags The flags of Node.js, which take precedence. */
  constructor(deps: CollectorTunerDeps, nodeFlags: string, version: string) {
    this.#deps = deps;
    this.#tunings = tunings.filter(
      ({ versions, flagNames }) => versions.test(version) && !flagNames.test(nodeFlags),
    );
  }

  /** @param heapBytes The size of the old generation, including garbage. */
  update(heapBytes: number): void {
    const isLarge = heapBytes > (this.#isLarge ? smallBelowBytes : largeAboveBytes);
    if (isLarge === this.#isLarge) return;
    this.#isLarge = isLarge;
    const flags = this.#tunings.flatMap((it) => (isLarge ? it.largeHeapFlags : it.defaultFlags));
    for (const flag of flags) this.#deps.setFlagsFromString(flag);
    if (isLarge) this.#deps.lowerV8ThreadPriority();
  }
}
