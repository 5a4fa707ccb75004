// Preloaded into each member of an endurance run. On SIGUSR2, it collects garbage and writes the
// process's memory usage to the file that HEAP_REPORT_FILE names.
import { renameSync, writeFileSync } from 'node:fs';

const file = process.env['HEAP_REPORT_FILE']!;

process.on('SIGUSR2', () => {
  // The first collection only schedules the release of buffers.
  gc!();
  gc!();
  writeFileSync(`${file}.part`, JSON.stringify(process.memoryUsage()));
  renameSync(`${file}.part`, file);
});
