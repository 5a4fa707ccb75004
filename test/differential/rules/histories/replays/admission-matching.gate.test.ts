import { testRecording } from './test-recording.js';

testRecording('admission-matching');
