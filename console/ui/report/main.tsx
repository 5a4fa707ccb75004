// The entry point of a report file, which holds its data and connects to nothing.
import { render } from 'preact';
import { unpackReport, type PackedReport } from '../../report/packed-report.ts';
import { ReportView } from './report-view.tsx';

const data = document.getElementById('report-data')?.textContent ?? '';
// Safe because the same build wrote the data and this script.
const report = unpackReport(JSON.parse(data) as PackedReport);
const isDark = matchMedia('(prefers-color-scheme: dark)').matches;
document.documentElement.dataset['theme'] = isDark ? 'dark' : 'light';
document.title = [report.verdict?.label, report.title].filter(Boolean).join(': ');
render(<ReportView report={report} />, document.body.appendChild(document.createElement('div')));
