"""Plots of what was measured, as SVG."""

import math


def round_up(value):
    """The next number that has four round parts."""
    scale = 10 ** math.floor(math.log10(value))
    return next(part * scale for part in (1, 2, 4, 6, 8, 10) if part * scale >= value)


def plot(path, title, series, end, unit="s", is_logarithmic=False):
    """An SVG of lines, one panel each: [(label, [(x, value)])], x from 0 (logarithmic: 1) to `end`, in `unit`."""
    def share(x: float) -> float:
        return math.log(max(x, 1), end) if is_logarithmic else x / end
    width, height, left, top, gap = 760, 130, 70, 50, 44
    total = top + len(series) * (height + gap)
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width + left + 30} {total}" font-family="system-ui, '
           'sans-serif" font-size="12" fill="#1c2430"><rect width="100%" height="100%" fill="#fff"/>'
           f'<text x="{left}" y="24" font-size="15" font-weight="600">{title}</text>']
    for number, (label, points) in enumerate(series):
        y = top + number * (height + gap)
        high = round_up(max([value for _, value in points] + [1e-9]))

        def place(point, y=y, high=high):
            return f"{left + share(point[0]) * width:.1f},{y + height - point[1] / high * height:.1f}"
        out.append(f'<text x="{left}" y="{y - 5}" fill="#5a6675">{label}</text>')
        for part in range(5):
            line = y + height - part * height / 4
            out.append(f'<path d="M{left} {line}h{width}" stroke="#e3e8ee"/><text x="{left - 8}" y="{line + 4}" '
                       f'text-anchor="end" fill="#5a6675">{high * part / 4:,.10g}</text>')
        out.append(f'<polyline points="{" ".join(place(p) for p in points)}" fill="none" stroke="#2f6fde" stroke-width="2" '
                   'stroke-linejoin="round"/>')
    each = round_up(end) / 10 if end > 0 else 1
    ticks = ([10 ** power for power in range(int(math.log10(end)) + 1)] if is_logarithmic
             else [part * each for part in range(int(end / each) + 1)])
    for x in ticks:
        out.append(f'<text x="{left + share(x) * width:.1f}" y="{total - gap + 16}" text-anchor="middle" '
                   f'fill="#5a6675">{x:,g} {unit}</text>')
    path.write_text("\n".join([*out, "</svg>"]) + "\n")
