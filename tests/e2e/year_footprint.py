"""What a box of tests/e2e/year takes: memory, descriptors, processes and disk, read from /proc and from its data directory."""

import collections
import os
import pathlib
import re
import subprocess
import time

from cluster import processes_of

GROWTH_MAX = 0.10
AUDIT_MAX_KB = 25 << 10  # the audit log grows up to its stated size, and counts only beyond that
UNITS = {"memory": "kB", "descriptors": "", "processes": "", "disk": "kB"}
SAMPLES, SAMPLE_PAUSE_S = 12, 0.4


def sample_processes(box):
    """Figure -> program -> amount. Memory is what no file backs; a page that processes share counts once."""
    figures = {figure: collections.Counter() for figure in ("memory", "descriptors", "processes")}
    for pid in set(processes_of(box.data)):
        folder = pathlib.Path(f"/proc/{pid}")
        try:
            program = (folder / "comm").read_text().strip()
            figures["processes"][program] += 1  # one that ended and is not waited for counts too
            figures["descriptors"][program] += len(os.listdir(folder / "fd"))
            sizes = re.findall(r"^(?:Pss_Anon|Pss_Shmem|SwapPss): +(\d+)", (folder / "smaps_rollup").read_text(), re.M)
            figures["memory"][program] += sum(map(int, sizes))
        except OSError:
            continue  # it ended meanwhile
    return figures


def sample_disk(box):
    """Entry of the data directory -> kB. du complains of files that go meanwhile, and counts the others."""
    done = subprocess.run(["du", "-skx", "--", *os.listdir(box.data)], cwd=box.data, capture_output=True, text=True, check=False)
    sizes = collections.Counter({name: int(size) for size, name in (line.split("\t") for line in done.stdout.splitlines())})
    return sizes - collections.Counter(audit=AUDIT_MAX_KB)


def measure(boxes):
    """(box's name, figure) -> part -> amount. The least of several samples: requests, checks and scheduled runs come and go."""
    samples = collections.defaultdict(list)
    for _ in range(SAMPLES):
        for box in boxes:
            for figure, parts in sample_processes(box).items():
                samples[box.name, figure].append(parts)
        time.sleep(SAMPLE_PAUSE_S)
    for box in boxes:
        samples[box.name, "disk"].append(sample_disk(box))
    return {key: min(found, key=collections.Counter.total) for key, found in sorted(samples.items())}


def grown(before, after):
    """The keys of the figures that grew by more than GROWTH_MAX."""
    return [key for key in before if after[key].total() > before[key].total() * (1 + GROWTH_MAX)]


def table(before, after):
    lines = [f"{'box':<13}{'figure':<16}{'first':>9}{'last':>9}{'change':>9}  parts that grew most"]
    for (box, figure), first in before.items():
        last = after[box, figure]
        parts = ", ".join(f"{part} {first[part]} to {last[part]}" for part, _ in (last - first).most_common(4))
        lines.append(f"{box:<13}{figure + ' ' + UNITS[figure]:<16}{first.total():>9}{last.total():>9}"
                     f"{last.total() / first.total() - 1:>+9.1%}  {parts}")
    return "\n".join(lines)
