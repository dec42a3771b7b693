import { quickRows } from './recovery/rows.ts';
import { compareRows } from './recovery/table.ts';

compareRows(quickRows);
