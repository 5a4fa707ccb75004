// glibc's malloc keeps the memory that buffers have freed. Neither V8's heap nor a large buffer can
// use it, but it counts against a container's limit.

let trim: (() => void) | undefined;

/** Returns malloc's free pages to the kernel. */
export function trimMalloc(): void {
  trim ??= loadTrim();
  trim();
}

function loadTrim(): () => void {
  try {
    const { functions } = process
      .getBuiltinModule('node:ffi')
      .dlopen(null, { malloc_trim: { arguments: ['u64'], return: 'i32' } });
    return () => functions.malloc_trim(0n);
  } catch {
    // musl has no such function, because it returns free pages by itself. Node.js can also
    // be built or started without FFI.
    return () => undefined;
  }
}
