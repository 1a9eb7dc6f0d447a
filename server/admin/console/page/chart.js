// A line chart of the last five minutes.

import { definitions, element } from "./dom.js";
import { seconds } from "./text.js";

const SVG = "http://www.w3.org/2000/svg";
const SPAN_MIN_S = 10;
const SPAN_MAX_S = 300;

/**
 * Rounds up to the next number in the series 1, 2, 5, 10, 20 and so on.
 * @param {number} value
 */
function roundUp(value) {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * ([1, 2, 5].find((step) => step * power >= value) ?? 10);
}

export class Chart {
    /** @type {{time: number, values: number[]}[]} */
    #points = [];
    #format;

    /** @param {(value: number) => string} format */
    constructor(format) {
        this.#format = format;
    }

    /**
     * Adds the current values and returns the drawn chart.
     * @param {Record<string, number>} now the value of each curve, by name; NaN leaves a gap
     */
    draw(now) {
        const time = performance.now() / 1000;
        this.#points = this.#points.filter((point) => time - point.time <= SPAN_MAX_S);
        this.#points.push({ time, values: Object.values(now) });
        const span = Math.max(SPAN_MIN_S, time - this.#points[0].time);
        const top = roundUp(Math.max(1, ...this.#points.flatMap((point) => point.values).filter(Number.isFinite)));
        const plot = document.createElementNS(SVG, "svg");
        plot.setAttribute("class", "plot");
        plot.setAttribute("viewBox", "0 0 100 100");
        plot.setAttribute("preserveAspectRatio", "none");
        plot.append(...Object.keys(now).map((_, index) => this.#curve(index, time - span, span, top)));
        return element("div",
            element("p.scale.quiet", this.#format(top)),
            plot,
            element("p.axis.quiet", element("span", `${seconds(Math.round(span))} ago`), "now"),
            definitions("legend", Object.entries(now).map(([name, value]) => [name, this.#format(value)])));
    }

    /** @param {number} index @param {number} begin @param {number} span @param {number} top */
    #curve(index, begin, span, top) {
        const steps = this.#points.map(({ time, values }, at) => {
            if (!Number.isFinite(values[index])) return "";
            const place = `${(100 * (time - begin) / span).toFixed(2)} ${(100 - 100 * values[index] / top).toFixed(2)}`;
            return Number.isFinite(this.#points[at - 1]?.values[index]) ? `L${place}` : `M${place}h0`;
        });
        const path = document.createElementNS(SVG, "path");
        path.setAttribute("d", steps.join(""));
        return path;
    }
}
