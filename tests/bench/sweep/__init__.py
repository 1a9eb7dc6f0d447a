"""Compares the server's CPU time and memory with those of Redis, over workloads of all command families.

    model.py      what a workload is
    workloads.py  the table of workloads
    session.py    one running server and its clients
    contest.py    measures one row on both servers
    report.py     the CSV file, the table and the summary
    picture.py    the distribution of the ratios as an SVG file

`sh tests/bench/run.sh FOLDER --sweep` runs it. The folder tests/bench must be on the module path.
"""
