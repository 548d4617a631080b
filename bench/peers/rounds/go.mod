module rounds

go 1.27.0
