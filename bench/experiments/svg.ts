// Draws SVG charts with Apache ECharts, without a browser.

import * as echarts from "echarts";
import type { Axis, Chart } from "./chart.js";

const WIDTH = 960;
const CHART_HEIGHT = 420;
/** Space around the plot area for titles, the legend and the axis labels. */
const MARGINS = { top: 108, bottom: 70, left: 90, right: 40 };
const COLORS = [
  "#1f5fa8",
  "#d1662a",
  "#3a8a4d",
  "#8a4fa0",
  "#b8a13a",
  "#4aa3a8",
  "#a83a55",
  "#6b6b6b",
];

/** Draws charts below one another, as one SVG. */
export function drawSvg(charts: readonly Chart[]): string {
  const height = CHART_HEIGHT * Math.max(1, charts.length);
  const chart = echarts.init(null, null, { renderer: "svg", ssr: true, width: WIDTH, height });
  try {
    chart.setOption({
      animation: false,
      backgroundColor: "#ffffff",
      color: COLORS,
      title: charts.map(({ title }, index) => ({
        text: title,
        left: "center",
        top: index * CHART_HEIGHT + 12,
        textStyle: { fontSize: 16 },
      })),
      legend: charts.map(({ series }, index) => ({
        data: series.map(({ name }) => name),
        top: index * CHART_HEIGHT + 36,
        width: "90%",
        // Leave a wide gap between legend entries. Without a browser, ECharts only estimates text widths, so entries in
        // a wide font could overlap.
        itemGap: 26,
      })),
      grid: charts.map((_, index) => ({
        top: index * CHART_HEIGHT + MARGINS.top,
        height: CHART_HEIGHT - MARGINS.top - MARGINS.bottom,
        left: MARGINS.left,
        right: MARGINS.right,
      })),
      xAxis: charts.map(({ x }, index) => axisOption(x, index, 30)),
      yAxis: charts.map(({ y }, index) => axisOption(y, index, 60)),
      series: charts.flatMap(({ x: { categories }, series }, index) =>
        series.map(({ name, points }) => ({
          type: categories === undefined ? ("line" as const) : ("bar" as const),
          name,
          xAxisIndex: index,
          yAxisIndex: index,
          showSymbol: points.length <= 40,
          data: points.map(([x, y]) => [x, y]),
        })),
      ),
    });
    return stableIds(chart.renderToSVGString());
  } finally {
    chart.dispose();
  }
}

function axisOption(axis: Axis, gridIndex: number, nameGap: number) {
  const common = { gridIndex, name: axis.label, nameLocation: "middle" as const, nameGap };
  if (axis.categories !== undefined) {
    const axisLabel = { rotate: 30, interval: 0, fontSize: 10 };
    return { ...common, type: "category" as const, data: [...axis.categories], axisLabel };
  }
  return { ...common, type: axis.isLogarithmic === true ? ("log" as const) : ("value" as const) };
}

/**
 * Removes the per-process counter from the IDs that ECharts generates, so that the same charts always produce the same
 * file.
 */
function stableIds(svg: string): string {
  return svg.replaceAll(/\bzr\d+-/g, "zr-");
}
