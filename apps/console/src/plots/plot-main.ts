/** The script that is loaded when the first plot is shown. */
import UPlot from 'uplot';

Object.assign(globalThis, { kv_plot: UPlot });
