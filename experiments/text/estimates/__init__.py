"""Annual estimates as text and JSON.

year_table.py         the table of an average year; annual_table.py: the table of faults
estimate_json.py      the JSON of estimates
comparison_table.py   rankings
summary_table.py      all metrics of some summaries
load_table.py         the load on the instances of an application
guessed_rates.py      the share of each harm that rests on guessed failure rates
interim_means.py      the means of finished points, below the progress bar
assumed_rates.py      the kind of sites and links in a design, and the dominant failure rate
latent_faults.py      names the latent faults that nobody notices before a failover
"""
